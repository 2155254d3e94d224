"""Watches that resume from their cursor."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic
from typing import Generic, Literal

from . import _wire as wire
from ._arguments import Data, Duration, T, encode, seconds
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

    def affects(self, key: Data) -> bool:
        """Returns True if this changes the key. A "range_delete" affects many keys."""
        return self._keys.has(encode(key, "key"))


class Watch(Generic[T]):
    """An iterator of changes. One thread may read it, and any thread may close it."""

    def __init__(
        self, calls: Calls, request: wire.WatchRequest, decode: Callable[[bytes, str], T]
    ) -> None:
        request.grouped = True
        request.heartbeat_millis = _HEARTBEAT_MILLIS
        self._calls = calls
        self._request = request
        self._decode: Callable[[bytes, str], T] = decode
        self._attempts = Attempts(calls.nodes, calls.timeout)
        self._stream: Stream[wire.WatchResponse] | None = None
        self._unread: deque[wire.Change] = deque()
        self._previous_cursor = b""
        self._closed = False
        while not self._receive():  # the first message fixes the starting point
            pass

    @property
    def cursor(self) -> bytes:
        """A position from which a new watch misses no change that this one has yet to return."""
        return self._previous_cursor if self._unread else self._request.cursor

    def __iter__(self) -> Watch[T]:
        return self

    def __next__(self) -> Change[T]:
        change = self._next_before(float("inf"))
        if change is None:
            raise StopIteration
        return change

    def poll(self, timeout: Duration) -> Change[T] | None:
        """Returns the next change, or None at the first heartbeat or retry after the timeout."""
        return self._next_before(monotonic() + seconds(timeout, "timeout"))

    def close(self) -> None:
        """Ends the iteration, also in a thread that is waiting for a change."""
        self._closed = True
        if (stream := self._stream) and not self._calls.nodes.is_forked():
            stream.close()

    def __enter__(self) -> Watch[T]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __del__(self) -> None:
        if self._stream:
            self._stream.abandon()

    def _next_before(self, deadline: float) -> Change[T] | None:
        while not self._closed and not self._calls.nodes.closed.is_set():
            if self._unread:
                return self._convert(self._unread.popleft())
            if monotonic() > deadline:
                return None
            try:
                self._receive()
            except CairnError as error:
                if error.reason not in TRANSIENT and error.reason != "CLIENT_CLOSED":
                    raise
                self._calls.nodes.closed.wait(0.1)
                self._attempts = Attempts(self._calls.nodes, self._calls.timeout)
        self.close()
        return None

    def _receive(self) -> bool:
        """Makes one attempt to read a message."""
        try:
            least = _SILENCE_SECONDS if self._stream else 0
            if self._stream is None:
                self._stream = self._attempts.connect().stream(self._request, wire.WatchResponse)
            message = self._stream.read(max(least, self._attempts.timeout))
            if message is None:
                raise CairnError("UNREACHABLE", "The node has ended the watch.")
        except CairnError as error:
            if self._stream:
                self._stream.close()
            self._stream = None
            if not self._closed:
                self._attempts.on_failure(error)
            return False
        self._attempts.on_progress(self._calls.timeout)
        self._previous_cursor = self._request.cursor
        self._unread.extend(message.changes)
        self._request.cursor = message.cursor
        return True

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
            self._decode(change.key, "replace" if is_range else "strict"),
            self._decode(change.value.data, "strict") if kind in ("put", "entry") else None,
            change.value.version,
            keys,
        )
