"""The start of an SSH server on loopback (RFC 4253), with one value that a test chooses."""

import hashlib
import hmac
import struct

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from paramiko.kex_group14 import KexGroup14

PRIME = KexGroup14.P
CHACHA20 = b"chacha20-poly1305@openssh.com"
BANNER = b"SSH-2.0-Faulty"
SERVICE_ACCEPT, KEXINIT, NEWKEYS, KEXDH_REPLY = (bytes([kind]) for kind in (6, 20, 21, 31))


def strings(*values):
    return b"".join(struct.pack(">I", len(value)) + value for value in values)


def mpint(number):
    return strings(number.to_bytes(number.bit_length() // 8 + 1, "big"))


def padded(payload, header=4):
    size = 8 + -(header + 1 + len(payload)) % 8
    return bytes([size]) + payload + bytes(size)


class Handshake:
    def __init__(self, connection):
        self.connection, self.stream = connection, connection.makefile("rb")

    def send(self, payload):
        self.connection.sendall(strings(padded(payload)))

    def receive(self):
        body = self.stream.read(int.from_bytes(self.stream.read(4), "big"))
        return body and body[1 : -body[0]]

    def offer(self, method=b"diffie-hellman-group14-sha256", cipher=CHACHA20):
        self.connection.sendall(BANNER + b"\r\n")
        each_way = (cipher, b"hmac-sha2-256-etm@openssh.com", b"none", b"")
        lists = strings(method, b"ssh-ed25519") + b"".join(strings(x, x) for x in each_way)
        offer = KEXINIT + bytes(16) + lists + bytes(5)
        self.send(offer)
        their_banner, their_offer = self.stream.readline().strip(), self.receive()
        assert method in their_offer and cipher in their_offer
        self.opening = strings(their_banner, BANNER, their_offer, offer)

    def exchange(self, exponent=3**100, excess=0):
        """Whether the client accepts the public value 2 ** exponent + excess."""
        theirs = int.from_bytes(self.receive()[5:], "big")
        ours, secret = mpint(pow(2, exponent, PRIME) + excess), mpint(pow(theirs, exponent, PRIME))
        signer = Ed25519PrivateKey.generate()
        public = signer.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        key = strings(strings(b"ssh-ed25519", public))
        digest = hashlib.sha256(self.opening + key + mpint(theirs) + ours + secret).digest()
        self.send(KEXDH_REPLY + key + ours + strings(strings(b"ssh-ed25519", signer.sign(digest))))
        self.vector, self.body_key, self.mac_key = (
            hashlib.sha256(secret + digest + letter + digest).digest()
            for letter in (b"B", b"D", b"F")
        )
        self.length_key = hashlib.sha256(secret + digest + self.body_key).digest()
        return self.receive() == NEWKEYS

    def finish(self, body, tag=None):
        """Sends the first encrypted packet, which has the sequence number 3."""

        def encrypt(key, block, data):
            nonce = struct.pack("<Q", block) + struct.pack(">Q", 3)
            return Cipher(algorithms.ChaCha20(key, nonce), None).encryptor().update(data)

        self.send(NEWKEYS)
        packet = encrypt(self.length_key, 0, strings(body)[:4]) + encrypt(self.body_key, 1, body)
        tag = tag or Poly1305.generate_tag(encrypt(self.body_key, 0, bytes(32)), packet)
        self.connection.sendall(packet + tag)

    def finish_with_aes(self, body):
        self.send(NEWKEYS)
        cipher = Cipher(algorithms.AES(self.body_key), modes.CTR(self.vector[:16]))
        packet = strings(cipher.encryptor().update(body))
        tag = hmac.digest(self.mac_key, struct.pack(">I", 3) + packet, "sha256")
        self.connection.sendall(packet + tag)
