"""Runs a program of several modules where its files do not exist.

Arguments: NAME SOURCE [NAME SOURCE]... -- ARGUMENT...
A module may import those before it. The last one has the function `main`.
"""

import sys
import types

end = sys.argv.index("--")
# `python -c` would import from the working directory.
sys.path = [directory for directory in sys.path if directory]
for index in range(1, end, 2):
    name, source = sys.argv[index : index + 2]
    sys.modules[name] = types.ModuleType(name)
    exec(compile(source, name + ".py", "exec"), vars(sys.modules[name]))
sys.argv = [name, *sys.argv[end + 1 :]]
sys.modules[name].main()
