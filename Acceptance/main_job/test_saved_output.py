"""`logs RUN STEP > FILE` succeeds only if the file has all that the step printed."""

import pytest


@pytest.mark.parametrize(("lines", "status"), [(10, 0), (1_000_000, 1)])
def test_a_hole_in_the_output_is_a_failure(desk, lines, status):
    desk.write("work", f'step s {{ run `seq {lines}` no rollback "only prints" }}')
    desk.run("--output-limit", "100k")
    assert desk.reprise("logs", "work", "s", status=status).startswith("1\n2\n")
