"""Chooses the node that a client calls."""

import secrets
import threading
from time import monotonic

from . import _forks as forks
from . import _wire as wire
from ._connection import Connection
from ._errors import CairnError, client_closed
from ._offsets import Offsets
from ._runtime import Mailbox, Runtime
from ._settings import Credentials

_CONNECT_SECONDS = 20.0  # as in gRPC
_DIAL_INTERVAL_SECONDS = 1.0
_REST_SECONDS = 0.1  # after a failed dial, however many calls are waiting
_CHECK_INTERVAL_SECONDS = 1.0
_CHECK_SECONDS = 2.0


class Nodes:
    """Stays with one connection until it fails, and then opens a new one. Thread-safe.

    The new connection goes to the next endpoint. If that is the same address, a load balancer may
    still lead it to another node. Until it works, the old one takes the calls, unless it is broken.
    So calls that fail do not hold up those that the node can still answer.

    A background job opens each connection, checks its health and closes it, so no caller's timeout
    or cancellation interrupts that. A node gets calls only after it has answered a Describe, so a
    write to a node that is down is known not to be applied.
    """

    def __init__(self, endpoints: list[str], credentials: Credentials, runtime: Runtime) -> None:
        self.endpoints = endpoints
        self.runtime = runtime
        self.offsets = Offsets()
        self.limits = wire.Limits(max_key_bytes=64 << 10)
        self.is_closed = False
        # Chosen with the first connection, so that processes forked before it have different ids.
        self.client_id = 0
        self._credentials = credentials
        self._cluster_id = ""
        # Each gets the failure of a dial, or True after any other change.
        self._waiting: set[Mailbox[CairnError | bool]] = set()
        self._mutex = threading.RLock()  # guards the fields below; a signal handler may close
        self._connections: set[Connection] = set()
        self._dials: dict[Connection, float] = {}  # not accepted yet, with their starting times
        self._dialled_at = 0.0
        self._rest_until = dict.fromkeys(endpoints, 0.0)
        self._next_index = 0
        self._current: Connection | None = None

    def ready(self, for_stream: bool = False) -> Connection | None:
        """Returns the connection for a new call, if there is one."""
        forks.require_usable()
        self.runtime.enter()
        current = self._current
        if current is None or current.is_broken or (for_stream and current.is_full()):
            return None
        current.is_used = True
        return current

    async def find(
        self, for_stream: bool, until: float, shunned: Connection | None, shun_until: float
    ) -> Connection:
        """Waits for a connection. Takes the shunned one only if no other comes in time."""
        patience = min(_DIAL_INTERVAL_SECONDS, max(0.1, (until - monotonic()) / 2))
        news: Mailbox[CairnError | bool] = self.runtime.mailbox()
        self._waiting.add(news)
        try:
            latest = None
            while not self.is_closed:
                ready, now = self.ready(for_stream), monotonic()
                if ready and (ready is not shunned or now >= shun_until):
                    return ready
                if not ready and isinstance(latest, CairnError):
                    raise CairnError(latest.reason, latest.message)
                await self._maybe_dial(patience, for_stream)
                if now >= until:
                    endpoints = ", ".join(self.endpoints)
                    raise CairnError("DEADLINE_EXCEEDED", f"No answer from {endpoints}.")
                latest = await news.get(min(until - now, patience / 4))
            raise client_closed()
        finally:
            self._waiting.discard(news)

    def leave(self, failed: Connection) -> None:
        """Has the connection replaced. Calls in flight may still complete."""
        if not failed.is_suspect:
            failed.is_suspect = True
            self._announce(True)

    async def pause(self, seconds: float) -> None:
        """Ends early if the client is closed."""
        until = monotonic() + seconds
        while not self.is_closed and (left := until - monotonic()) > 0:
            await self._await_news(left)

    async def _await_news(self, seconds: float) -> None:
        news: Mailbox[CairnError | bool] = self.runtime.mailbox()
        self._waiting.add(news)
        try:
            if not self.is_closed:
                await news.get(seconds)
        finally:
            self._waiting.discard(news)

    def _announce(self, news: CairnError | bool) -> None:
        for mailbox in self._waiting.copy():
            mailbox.put(news)

    async def _maybe_dial(self, patience: float, for_stream: bool = False) -> None:
        with self._mutex:
            endpoint = self._endpoint_to_dial(patience, for_stream)
            if endpoint is None:
                return
            forks.on_connect(self)
            self.client_id = self.client_id or secrets.randbits(64) | 1
            self._credentials.reload()
            connection = Connection(endpoint, self._credentials, self.runtime)
            self._connections.add(connection)
            self._dialled_at = self._dials[connection] = monotonic()
        keeping = self._keep(connection)
        try:
            self.runtime.spawn("connection", keeping)
        except RuntimeError:
            keeping.close()
            await self._greet(connection)

    def _endpoint_to_dial(self, patience: float, for_stream: bool) -> str | None:
        """A dial that is slow goes on, and after `patience` seconds another one races it."""
        now, current = monotonic(), self._current
        if self.is_closed or any(now < began + patience for began in self._dials.values()):
            return None
        if current and not current.is_broken:
            if for_stream and current.is_full():
                if not current.is_suspect:
                    self._next_index = self.endpoints.index(current.endpoint)
            elif not current.is_suspect or now < self._dialled_at + _DIAL_INTERVAL_SECONDS:
                return None
        for _ in self.endpoints:
            endpoint = self.endpoints[self._next_index]
            self._next_index = (self._next_index + 1) % len(self.endpoints)
            slow = [began for dial, began in self._dials.items() if dial.endpoint == endpoint]
            if not slow or now >= slow[-1] + _DIAL_INTERVAL_SECONDS * 2 ** (len(slow) - 1):
                return endpoint
        return None

    async def _keep(self, connection: Connection) -> None:
        try:
            if await self._greet(connection):
                await self._look_after(connection)
        finally:
            with self._mutex:
                self._dials.pop(connection, None)
            await connection.close()
            self._connections.discard(connection)

    async def _greet(self, connection: Connection) -> bool:
        """Returns True if the connection has become the current one."""
        await self.pause(self._rest_until[connection.endpoint] - monotonic())
        try:
            await self._describe(connection, _CONNECT_SECONDS)
            if self._current and not self._current.is_broken:
                await connection.check_health(_CONNECT_SECONDS)
            losers = self._accept(connection)
        except CairnError as error:
            with self._mutex:
                self._rest_until[connection.endpoint] = monotonic() + _REST_SECONDS
                was_wanted = self._dials.pop(connection, None) is not None
            if was_wanted:
                self._announce(error)
            return False
        self._announce(True)
        for loser in losers:
            await loser.close()
        return True

    async def _describe(self, connection: Connection, timeout: float) -> None:
        described = await connection.call(wire.DescribeRequest(), wire.DescribeResponse, timeout)
        endpoint = connection.endpoint
        if "SET_EXPIRY" not in described.capabilities:
            raise CairnError("UNIMPLEMENTED", f"{endpoint} is older than Cairn 0.5: upgrade it.")
        if not described.shards:
            raise CairnError("NOT_SERVING", f"{endpoint} has not joined its cluster yet.")
        self._cluster_id = self._cluster_id or described.header.cluster_id
        if described.header.cluster_id != self._cluster_id:
            raise CairnError("OTHER_CLUSTER", f"{endpoint} belongs to another cluster.")
        self.limits = connection.limits = described.limits
        connection.has_bounds = "PAGES" in described.capabilities
        self.offsets.on_description(described.shards)

    def _accept(self, connection: Connection) -> list[Connection]:
        """Returns the other dials. A node that does not serve is better only than no answer."""
        with self._mutex:
            old = self._current
            old_works = old and not (old.is_broken or old.is_silent() or old.is_full())
            is_worse = connection.is_broken or (connection.is_suspect and old_works)
            if self.is_closed or connection not in self._dials or is_worse:
                raise CairnError("NOT_SERVING", f"{connection.endpoint} cannot serve now.")
            losers = [dial for dial in self._dials if dial is not connection]
            self._dials.clear()
            self._next_index = (self.endpoints.index(connection.endpoint) + 1) % len(self.endpoints)
            connection.is_used = True
            self._current = connection
            return losers

    async def _look_after(self, connection: Connection) -> None:
        """Returns once nobody needs the connection.

        A node that is cut off from its peers still answers eventual reads and sends heartbeats, so
        only its health check shows that they are stale.
        """
        check_at = 0.0
        is_needed = True
        while not self.is_closed and not connection.is_closed:
            if monotonic() >= check_at:
                is_needed = not connection.is_idle()
                if not is_needed and (connection is not self._current or connection.is_broken):
                    return
                connection.is_used = False
                connection.end_period()
                if is_needed and not connection.is_broken:
                    await self._check(connection)
                check_at = monotonic() + _CHECK_INTERVAL_SECONDS
            if connection.is_suspect and (is_needed or not connection.is_idle()):
                await self._move_on(connection)
            await self._await_news(check_at - monotonic())

    async def _check(self, connection: Connection) -> None:
        await connection.check_health(_CHECK_SECONDS)
        if self.offsets.outdated and connection is self._current and not connection.is_suspect:
            try:
                await self._describe(connection, _CHECK_SECONDS)
            except CairnError:
                connection.is_suspect = True

    async def _move_on(self, connection: Connection) -> None:
        current = self._current
        if current is None or current.is_broken or current.is_suspect:
            await self._maybe_dial(_DIAL_INTERVAL_SECONDS)
        elif not connection.is_serving:
            for stream in connection.streams.copy():
                if stream.response is wire.WatchResponse:
                    stream.close()  # the watch resumes on the current connection

    async def close(self) -> None:
        with self._mutex:
            self.is_closed = True
            self._current = None
        self._announce(True)
        for connection in self._connections.copy():
            await connection.close()
        forks.on_close(self)
