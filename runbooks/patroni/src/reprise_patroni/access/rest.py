"""Patroni's REST API, with the certificates and the login in a member's configuration."""

from __future__ import annotations

import base64
import http.client
import json
import socket
import ssl

from reprise_patroni.access.network import split_address
from reprise_patroni.documents import Json, section

TIMEOUT = 10
CHANGE_TIMEOUT = 300
MAX_RESPONSE = 1 << 20
LEADER_ROLES = ("primary", "master", "standby_leader")


class RestApi:
    """The REST API at the scheme, address and port that the configuration gives."""

    def __init__(self, settings: Json, port: int = 0, peer: str = "") -> None:
        self.restapi = section(settings.get("restapi"))
        self.ctl = section(settings.get("ctl"))
        address = self.restapi.get("connect_address") or self.restapi.get("listen")
        name, configured_port = split_address(address or "", 8008)
        self.address = peer or ("localhost" if name in ("", "*", "0.0.0.0", "::") else name)
        self.port = port or configured_port

    def get(self, path: str, address: str = "") -> Json:
        """The response, or {"error": reason}. "down" means that nothing serves."""
        try:
            body = json.loads(self.request("GET", path, address=address)[1])
        except ConnectionError:
            return {"error": "down"}
        except (OSError, ValueError, http.client.HTTPException) as error:
            return {"error": f"{type(error).__name__}: {error}"[:200]}
        is_patroni = section(body).keys() & {"state", "members"}
        return section(body) if is_patroni else {"error": "unexpected response"}

    def request(self, method: str, path: str, body: str = "", address: str = "") -> tuple[int, str]:
        """The status and text of a member's response. Raises an error if there is none."""
        is_change = method != "GET"
        headers = {"Content-Type": "application/json"}
        login = self.ctl.get("authentication") or self.restapi.get("authentication")
        if is_change and login:
            pair = f"{login['username']}:{login['password']}".encode()
            headers["Authorization"] = "Basic " + base64.b64encode(pair).decode()
        connection = self._connect(address or self.address, is_change)
        connection.request(method, path, body.encode() or None, headers)
        # Patroni holds back its response until the end of the TLS handshake is acknowledged.
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
        response = connection.getresponse()
        return response.status, response.read(MAX_RESPONSE).decode(errors="replace")

    def _connect(self, address: str, is_change: bool) -> http.client.HTTPConnection:
        timeout = CHANGE_TIMEOUT if is_change else TIMEOUT
        if not self.restapi.get("certfile"):
            return http.client.HTTPConnection(address, self.port, timeout=timeout)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # Peers are reached by IP address. Without a CA nothing can be verified, as
        # between Patroni's own members; these requests carry no password.
        context.check_hostname = False
        authority = self.ctl.get("cacert") or self.restapi.get("cafile")
        if authority and not self.ctl.get("insecure"):
            context.load_verify_locations(authority)
        else:
            context.verify_mode = ssl.CERT_NONE
        own = self.ctl if self.ctl.get("certfile") else self.restapi
        demand = self.restapi.get("verify_client")
        # "optional" requires a client certificate for changes.
        if own is self.ctl or demand == "required" or (is_change and demand == "optional"):
            context.load_cert_chain(
                own["certfile"], own.get("keyfile"), own.get("keyfile_password")
            )
        return http.client.HTTPSConnection(address, self.port, timeout=timeout, context=context)
