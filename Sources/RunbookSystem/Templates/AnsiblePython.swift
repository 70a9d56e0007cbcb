import Glibc
import RunbookCore

/// The Python that has Ansible, and so Jinja2. With pipx or a virtual environment, that is not `python3`.
package enum AnsiblePython {
  /// A command that runs the Python code, which finds further arguments in `sys.argv`.
  package static func command(running code: String) -> [String] {
    // Python would import from the current directory first, which may be somebody else's checkout.
    [interpreter, "-c", "import sys; sys.path[:] = filter(None, sys.path)\n" + code]
  }

  package static var isInstalled: Bool { program != nil }

  private static var program: String? {
    let directories: [Substring] = (environmentVariable("PATH") ?? "").split(separator: ":").filter
    { $0.hasPrefix("/") }
    return directories.map { $0 + "/ansible-inventory" }.first { access($0, X_OK) == 0 }
  }

  private static var interpreter: String {
    let line: Substring? = program.flatMap(SmallFile.text)?.prefix { $0 != "\n" }
    return line?.firstMatch(of: #/^#! *(/\S*/python[^/\s]*)/#).map { String($0.1) } ?? "python3"
  }
}
