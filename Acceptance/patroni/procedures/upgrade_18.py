"""From 15 to 18 in the same directories: Raft, another superuser, LATIN1, no checksums, no pgBackRest."""

from lab_cluster import eventually
from procedures import upgrade

ARCHIVE = "/var/lib/postgresql/archive"


INDEX_FILE = "SELECT pg_relation_filenode('people_pkey')"


class Procedure(upgrade.Procedure):
    lab = {"LAB_VARIANTS": "raft unusual"}
    version = 18
    by_hand = None

    def prepare(self):
        super().prepare()
        self.add_tablespace()
        # Debian's 15 and conda-forge's 18 have different versions of ICU.
        self.cluster.sql(
            self.leader, 'CREATE TABLE people (name text COLLATE "fr-x-icu" PRIMARY KEY)'
        )
        self.index_file = self.cluster.sql(self.leader, INDEX_FILE)
        self.postgres(self.leader, "mkdir", ARCHIVE)
        command = f"cp %p {ARCHIVE}/%f"
        self.cluster.configure(postgresql={"parameters": {"archive_command": command}})
        eventually(lambda: self.cluster.sql(self.leader, "SHOW archive_command") == command)

    def inputs(self, writer):
        return {"version": 18, "rename_paths": "false", "keep_copies": "false"}

    def assert_archiving(self):
        segment = self.cluster.sql(self.leader, "SELECT last_archived_wal FROM pg_stat_archiver")
        self.postgres(self.leader, "test", "-f", f"{ARCHIVE}/{segment}")

    def afterwards(self):
        self.assert_healthy()
        self.assert_tablespace()
        assert self.cluster.sql(self.leader, INDEX_FILE) != self.index_file
        names = "data_checksums server_encoding wal_segment_size data_directory".split()
        query = "SELECT " + ", ".join(f"current_setting('{name}')" for name in names)
        for host in self.cluster.hosts:
            assert self.cluster.sql(host, query) == "off|LATIN1|4MB|/var/lib/postgresql/15/main"
            kept = self.cluster.on(
                host, "find", "/var/lib/postgresql/15", "-path", "*.before-*/base"
            )
            assert bool(kept) == (host == self.leader)
