from procedures import restart


class Procedure(restart.Procedure):
    by_hand = None

    def boots(self):
        file = "/proc/sys/kernel/random/boot_id"
        return {self.cluster.on(host, "cat", file) for host in self.cluster.hosts}

    def inputs(self, writer):
        super().inputs(writer)
        self.before = self.boots()
        self.cluster.on("pg3", "systemctl", "disable", "patroni")
        return {"reboot": "true"}

    def verify(self):
        super().verify()
        assert not self.before & self.boots()

    def afterwards(self):
        self.cluster.on("pg3", "systemctl", "stop", "etcd")
        self.cluster.refuses("only 1 of 3 DCS nodes", "restart", reboot="true")
