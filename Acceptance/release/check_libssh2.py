"""The release survives what packaging/patches/libssh2.patch guards against. make package runs this.

A development build has the system's libssh2, without the patch.
"""

import random
import resource
import socket
import subprocess

from faulty_sshd import (
    KEXDH_REPLY,
    NEWKEYS,
    PRIME,
    SERVICE_ACCEPT,
    Handshake,
    mpint,
    padded,
    strings,
)
from peers import Host
from served import REPRISE, ServedTest

ACCEPTED = SERVICE_ACCEPT + strings(b"ssh-userauth")
GROUP14, GROUP_EXCHANGE = "diffie-hellman-group14-sha256", "diffie-hellman-group-exchange-sha256"
METHODS = f"{GROUP14},{GROUP_EXCHANGE}"


class WithDiffieHellman(ServedTest):
    def setUp(self):
        super().setUp()
        # Reprise asks ssh which algorithms are allowed, and its defaults may lack these.
        ssh = self.place.directory / "ssh"
        ssh.write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F none -o KexAlgorithms={METHODS} "$@"\n')
        ssh.chmod(0o755)
        self.place.environment["PATH"] = f"{ssh.parent}:{self.place.environment['PATH']}"


class RealServer(WithDiffieHellman):
    """The patched code still serves, also across new keys in mid-transfer."""

    def upload(self, *settings):
        host = Host(self.place, "h", settings=("RekeyLimit=4M", *settings))
        content = random.Random(1).randbytes(30 << 20)
        (self.place.runbooks / "file").write_bytes(content)
        target = self.place.directory / "copy"
        step = f'step s on all {{ upload "file" to "{target}" }}'
        (self.place.runbooks / "hosts.txt").write_text(
            f"name,address,port\nh,127.0.0.1,{host.port}\n"
        )
        self.place.write("r", f'inventory "hosts.txt"\nhosts all is "h"\n{step}')
        login = ["--transport=libssh2", "--known-hosts=known", f"--identity={host.key}"]
        said = self.place.reprise("run", "r", *login, warnings=True)
        self.assertTrue(target.read_bytes() == content)
        self.assertNotIn("connect", said)

    def test_chacha20(self):
        self.upload("Ciphers=chacha20-poly1305@openssh.com", f"KexAlgorithms={GROUP14}")

    def test_gcm_with_a_group_exchange(self):
        self.upload("Ciphers=aes256-gcm@openssh.com", f"KexAlgorithms={GROUP_EXCHANGE}")

    def test_encrypt_then_mac(self):
        mac = "MACs=hmac-sha2-256-etm@openssh.com"
        self.upload("Ciphers=aes256-ctr", mac, f"KexAlgorithms={GROUP14}")


class FaultyServer(WithDiffieHellman):
    def setUp(self):
        super().setUp()
        with socket.create_server(("127.0.0.1", 0)) as listener:
            table = f"name\taddress\tport\nh\t127.0.0.1\t{listener.getsockname()[1]}\n"
            (self.place.runbooks / "hosts.tsv").write_text(table)
            steps = 'inventory "hosts.tsv"\nhosts all is "h"\nstep s on all { check `true` }'
            self.place.write("r", steps)
            (self.place.directory / "known").touch()
            words = "run r --transport libssh2 --known-hosts known".split()
            streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
            self.client = self.place.spawn(REPRISE, *words, "--reconnect-for=1s", **streams)
            # Without the patch it may spin, and allocate without end.
            resource.prlimit(self.client.pid, resource.RLIMIT_CPU, (10, 10))
            listener.settimeout(60)
            connection = listener.accept()[0]
        self.addCleanup(connection.close)
        connection.settimeout(60)
        self.server = Handshake(connection)

    def refusal(self):
        self.assertEqual(self.client.wait(timeout=120), 69)
        return self.client.stdout.read()

    def test_a_correct_handshake_gets_as_far_as_the_host_key(self):
        self.server.offer()
        self.assertTrue(self.server.exchange())
        self.server.finish(padded(ACCEPTED, header=0))
        self.assertIn("SHA256:", self.refusal())

    def test_a_short_chacha20_packet(self):
        self.server.offer()
        self.assertTrue(self.server.exchange())
        self.server.finish(bytes(3))
        self.assertNotIn("SHA256:", self.refusal())

    def test_a_service_name_that_lies_in_the_padding(self):
        self.server.offer()
        self.assertTrue(self.server.exchange())
        self.server.finish(bytes([18]) + ACCEPTED + bytes(6))
        self.assertNotIn("SHA256:", self.refusal())

    def test_a_wrong_poly1305_tag(self):
        self.server.offer()
        self.assertTrue(self.server.exchange())
        self.server.finish(padded(ACCEPTED, header=0), tag=bytes(16))
        self.assertNotIn("SHA256:", self.refusal())

    def test_more_padding_than_packet(self):
        self.server.offer(cipher=b"aes256-ctr")
        self.assertTrue(self.server.exchange())
        self.server.finish_with_aes(bytes([255]) + ACCEPTED + bytes(14))
        self.assertNotIn("SHA256:", self.refusal())

    def test_a_length_that_overflows(self):
        self.server.offer(cipher=b"aes256-ctr")
        self.assertTrue(self.server.exchange())
        self.server.send(NEWKEYS)
        self.server.connection.sendall(bytes.fromhex("fffffff0") + bytes(64))
        # LIBSSH2_ERROR_OUT_OF_BOUNDARY, and not a wrong MAC over memory outside the packet.
        self.assertIn("(-41)", self.refusal())

    def test_a_group_smaller_than_requested(self):
        self.server.offer(GROUP_EXCHANGE.encode())
        self.server.receive()
        # In a group exchange, messages 31 and 32 are the group and the client's public value.
        self.server.send(KEXDH_REPLY + mpint(2**521 - 1) + mpint(2))
        self.assertNotEqual(self.server.receive()[:1], bytes([32]))

    def test_a_public_value_of_one(self):
        self.server.offer()
        self.assertFalse(self.server.exchange(exponent=0))

    def test_a_public_value_beyond_the_prime(self):
        self.server.offer()
        self.assertFalse(self.server.exchange(excess=PRIME))

    def test_an_extension_as_the_method_of_key_exchange(self):
        self.server.offer(b"ext-info-c")
        self.assertNotIn("SHA256:", self.refusal())
