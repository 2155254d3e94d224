"""Watches that resume from their cursor."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic
from typing import Generic, Literal

from . import _forks as forks
from . import _wire as wire
from ._arguments import Duration, Key, T, encode_key, seconds
from ._attempts import TRANSIENT, Attempts
from ._calls import Calls
from ._connection import Stream
from ._errors import CairnError
from ._range import Range

ChangeType = Literal["put", "delete", "expired", "range_delete", "entry"]
_TYPES: dict[int, ChangeType] = {1: "put", 2: "delete", 3: "expired", 4: "range_delete", 5: "entry"}
_HEARTBEAT_MILLIS = 500
_SILENCE_SECONDS = 3.0


@dataclass(frozen=True)
class Change(Generic[T]):
    """A committed change. `value` is None if keys were removed."""

    type: ChangeType
    key: T
    value: T | None
    version: int
    _keys: Range = field(repr=False)

    def affects(self, key: Key) -> bool:
        """Returns True if this changes the key. A "range_delete" affects many keys."""
        return self._keys.has(encode_key(key))


class Watch(Generic[T]):
    """An asynchronous iterator of changes. One task may read it, and any task may close it.

    If a read is cancelled, the watch stays open and has lost no change.
    """

    def __init__(
        self,
        calls: Calls,
        request: wire.WatchRequest,
        decode: Callable[[bytes, str], T],
        decode_key: Callable[[bytes, str], T] | None = None,
    ) -> None:
        request.grouped = True
        request.heartbeat_millis = _HEARTBEAT_MILLIS
        self._stream: Stream[wire.WatchResponse] | None = None
        self._calls = calls
        self._request = request
        self._decode: Callable[[bytes, str], T] = decode
        self._decode_key: Callable[[bytes, str], T] = decode_key or decode
        self._attempts = Attempts(calls.nodes, calls.timeout)
        self._silent_at = 0.0
        self._unread: deque[wire.Change] = deque()
        self._previous_cursor = b""
        self._closed = False

    async def _begin(self, timeout: float) -> Watch[T]:
        self._attempts = Attempts(self._calls.nodes, timeout)
        try:
            while not await self._receive(math.inf):  # the first message fixes the starting point
                pass
        except BaseException:
            await self.close()
            raise
        return self

    @property
    def cursor(self) -> bytes:
        """A position from which a new watch misses no change that this one has yet to return."""
        return self._previous_cursor if self._unread else self._request.cursor

    def __aiter__(self) -> Watch[T]:
        return self

    async def __anext__(self) -> Change[T]:
        change = await self._next_before(math.inf)
        if change is None:
            raise StopAsyncIteration
        return change

    async def poll(self, timeout: Duration) -> Change[T] | None:
        """Returns the next change, or None after the timeout."""
        return await self._next_before(monotonic() + seconds(timeout, "timeout"))

    async def close(self) -> None:
        """Ends the iteration, also in a task that is waiting for a change."""
        self._closed = True
        if (stream := self._stream) and not forks.is_forked():
            stream.close()

    async def __aenter__(self) -> Watch[T]:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    def __del__(self) -> None:
        if self._stream:
            self._stream.abandon()

    async def _next_before(self, deadline: float) -> Change[T] | None:
        forks.require_usable()
        nodes = self._calls.nodes
        has_time = True
        while not self._closed and not nodes.is_closed:
            if self._unread:
                return self._convert(self._unread.popleft())
            if not has_time:
                return None
            try:
                await self._receive(deadline)
            except CairnError as error:
                if error.reason not in TRANSIENT and error.reason != "CLIENT_CLOSED":
                    raise
                await nodes.pause(min(0.1, deadline - monotonic()))
                self._attempts = Attempts(nodes, self._calls.timeout)
            has_time = monotonic() < deadline
        await self.close()
        return None

    async def _receive(self, until: float) -> bool:
        """Makes one attempt to read a message. At `until` it returns, and the attempt goes on."""
        try:
            if self._stream is None:
                connection = await self._attempts.connect(for_stream=True, until=until)
                self._stream = connection.stream(self._request, wire.WatchResponse)
                self._silent_at = monotonic() + self._attempts.timeout
            message = await self._stream.read(min(self._silent_at, until) - monotonic())
            if message is None:
                if until < self._silent_at:
                    return False
                raise self._stream.timed_out()
        except EOFError:
            self._on_failure(CairnError("UNREACHABLE", "The node has ended the watch."))
            return False
        except CairnError as error:
            if self._stream or error.reason != "DEADLINE_EXCEEDED" or monotonic() < until:
                self._on_failure(error)
            return False
        self._attempts.on_progress(self._calls.timeout)
        self._silent_at = monotonic() + max(_SILENCE_SECONDS, self._attempts.timeout)
        self._previous_cursor = self._request.cursor
        self._unread.extend(message.changes)
        self._request.cursor = message.cursor
        return True

    def _on_failure(self, error: CairnError) -> None:
        if self._stream:
            self._stream.close()
        self._stream = None
        if not self._closed:
            self._attempts.on_failure(error)

    def _convert(self, change: wire.Change) -> Change[T]:
        kind = _TYPES.get(change.type)
        if kind is None:
            raise CairnError(
                "UNRECOGNISED", "The node sent a new type of change: upgrade the client."
            )
        is_range = kind == "range_delete"  # its bounds need not be text
        keys = Range(change.key, change.end if is_range else change.key + b"\0")
        self._calls.nodes.offsets.on_change(keys, change.value.version)
        return Change(
            kind,
            self._decode_key(change.key, "replace" if is_range else "strict"),
            self._decode(change.value.data, "strict") if kind in ("put", "entry") else None,
            change.value.version,
            keys,
        )
