"""Chooses the node that a client calls."""

import os
import secrets
import threading
from time import monotonic

from . import _wire as wire
from ._connection import Connection
from ._errors import CairnError, client_closed
from ._offsets import Offsets
from ._settings import Credentials

_HANDSHAKE_SECONDS = 3.0
_REFRESH_SECONDS = 1.0


class Nodes:
    """Stays with one endpoint until it fails, and then takes the next. Thread-safe.

    A node gets calls only after it has answered a Describe, so a write to a node that is down is
    known not to be applied.
    """

    _grpc_process: int | None = None

    def __init__(self, endpoints: list[str], credentials: Credentials) -> None:
        self.endpoints = endpoints
        self.offsets = Offsets()
        self.closed = threading.Event()
        # Chosen with the first connection, so that processes forked before it have different ids.
        self.client_id = 0
        self._credentials = credentials
        self._cluster_id = ""
        self._described_at = 0.0
        self._greeted_at = 0.0  # without the handshakes that only refresh the offsets
        self._handshake = threading.Lock()
        self._mutex = threading.RLock()  # guards the fields below; a signal handler may close
        self._connections: dict[str, Connection] = {}
        self._index = 0
        self._ready: Connection | None = None

    @staticmethod
    def is_forked() -> bool:
        """Returns True in a process that has inherited gRPC's state without gRPC's threads."""
        return Nodes._grpc_process not in (None, os.getpid())

    def current(self, timeout: float) -> Connection:
        if self.is_forked():
            raise RuntimeError(
                "This process was forked after its parent had called Cairn, which gRPC does not"
                " support. Make the first call after the fork, or use the start method 'spawn'."
            )
        ready = self._ready
        if ready and not (self.offsets.outdated and self._may_refresh()):
            return ready
        deadline = monotonic() + timeout
        if not self._handshake.acquire(timeout=timeout):
            raise CairnError("DEADLINE_EXCEEDED", f"{self.endpoints[self._index]} does not answer.")
        try:
            ready = self._ready
            if ready and not self._may_refresh():
                return ready
            left = deadline - monotonic()
            if left < min(timeout / 2, 1.0):  # too short to judge the next node
                raise CairnError(
                    "DEADLINE_EXCEEDED", f"No answer from {', '.join(self.endpoints)}."
                )
            return self._greet(min(left, _HANDSHAKE_SECONDS))
        finally:
            self._handshake.release()

    def _may_refresh(self) -> bool:
        return monotonic() > self._described_at + _REFRESH_SECONDS

    def _greet(self, timeout: float) -> Connection:
        is_refresh = self._ready is not None
        connection = self._open()
        try:
            described = connection.call(wire.DescribeRequest(), wire.DescribeResponse, timeout)
            self._check(connection.endpoint, described)
        except CairnError as error:
            with self._mutex:
                self._connections.pop(connection.endpoint, None)
                self._index = (self._index + 1) % len(self.endpoints)
            connection.close()
            raise CairnError(error.reason, error.message) from None
        connection.max_message_bytes = described.limits.max_message_bytes
        self.offsets.on_description(described.shards)
        self._described_at = monotonic()
        with self._mutex:
            if self.closed.is_set():
                raise client_closed()
            self._ready = connection
            if not is_refresh:
                self._greeted_at = self._described_at
        return connection

    def _open(self) -> Connection:
        self._credentials.reload()
        with self._mutex:
            if self.closed.is_set():
                raise client_closed()
            Nodes._grpc_process = os.getpid()
            self.client_id = self.client_id or secrets.randbits(64) | 1
            self._ready = None
            endpoint = self.endpoints[self._index]
            if endpoint not in self._connections:
                self._connections[endpoint] = Connection(endpoint, self._credentials)
            return self._connections[endpoint]

    def _check(self, endpoint: str, described: wire.DescribeResponse) -> None:
        if "FORWARDING" not in described.capabilities:
            raise CairnError("UNIMPLEMENTED", f"{endpoint} is older than Cairn 0.3: upgrade it.")
        if not described.shards:
            raise CairnError("NOT_SERVING", f"{endpoint} has not joined its cluster yet.")
        self._cluster_id = self._cluster_id or described.header.cluster_id
        if described.header.cluster_id != self._cluster_id:
            raise CairnError("OTHER_CLUSTER", f"{endpoint} belongs to another cluster.")

    def leave(self, failed: Connection, sent_at: float) -> None:
        """Sends new calls to the next endpoint. Calls in flight may still complete.

        An attempt says nothing against a node that has answered a handshake since. Otherwise each
        timeout at a busy node would make all callers wait for another handshake.
        """
        with self._mutex:
            if self._ready is failed and sent_at >= self._greeted_at:
                self._ready = None
                self._index = (self._index + 1) % len(self.endpoints)

    def close(self) -> None:
        with self._mutex:
            self.closed.set()
            self._ready = None
            connections, self._connections = self._connections, {}
        for connection in connections.values():
            connection.close()
