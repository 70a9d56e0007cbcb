"""The engine reads no memory that it has freed. glibc's MALLOC_PERTURB_ overwrites such memory."""

from served import ServedTest


class FreedMemory(ServedTest):
    def test_a_run_and_its_rollback(self):
        self.place.write("r", 'step q { confirm "Go?" } step s { run `:` check `:` rollback `:` }')
        self.place.environment["MALLOC_PERTURB_"] = "100"
        self.place.reprise("run", "r", "--yes")
        self.place.reprise("rollback", "r", "--yes")
