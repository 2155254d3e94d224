"""The calls that programs make."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Generic

from . import _arguments as arguments
from . import _wire as wire
from ._arguments import UNSET, Data, Duration, ReadLevel, ScanLevel, T, Unset, WriteLevel, encode
from ._calls import Calls, Chunk
from ._lock import Lock, release_all
from ._nodes import Nodes
from ._range import Range
from ._settings import Credentials, File, parse_endpoints
from ._transaction import Result, Transaction, transact
from ._watch import Watch


def connect(
    endpoints: str | Sequence[str] | None = None,
    *,
    timeout: Duration = 15,
    tls_ca: File | None = None,
    tls_certificate: File | None = None,
    tls_key: File | None = None,
    token: str | None = None,
    token_file: File | None = None,
) -> Client[str]:
    """Returns a client, which opens its connection with the first call.

    `endpoints` are host:port addresses, in a list or separated by commas. `timeout` limits each
    call with its retries. The defaults come from the environment variables of the `cairn` command.
    """
    credentials = Credentials(tls_ca, tls_certificate, tls_key, token, token_file)
    nodes = Nodes(parse_endpoints(endpoints), credentials)
    return Client(Calls(nodes, arguments.seconds(timeout, "timeout")), set(), arguments.as_text)


@dataclass(frozen=True)
class Entry(Generic[T]):
    """A stored key. `ttl` is the approximate number of seconds left, or None without an expiry."""

    key: T
    value: T
    version: int
    ttl: float | None


class Client(Generic[T]):
    """A client of one cluster; get it from `connect`. Thread-safe.

    Keys and values may be given as text or bytes, and durations as seconds or a timedelta.
    """

    def __init__(self, calls: Calls, open_locks: set[Lock], decode: Callable[..., T]) -> None:
        self._calls = calls
        self._open_locks = open_locks
        self._decode: Callable[..., T] = decode

    @property
    def binary(self) -> Client[bytes]:
        """A view of this client that returns keys and values as bytes."""
        return Client(self._calls, self._open_locks, arguments.as_bytes)

    def get(self, key: Data, *, level: ReadLevel = "strong") -> T | None:
        """Returns the key's value, or None if the key does not exist."""
        value = self._get(key, level)
        return None if value is None else self._decode(value.data)

    def get_entry(self, key: Data, *, level: ReadLevel = "strong") -> Entry[T] | None:
        """Like `get`, but with the version and the time to live."""
        value = self._get(key, level)
        return None if value is None else self._entry(encode(key, "key"), value)

    def _get(self, key: Data, level: ReadLevel) -> wire.Value | None:
        consistency = arguments.consistency(level, arguments.READ_LEVELS)
        request = wire.GetRequest(key=encode(key, "key"), consistency=consistency)
        answer = self._calls.read(request, wire.GetResponse)
        return answer.value if answer.HasField("value") else None

    def _entry(self, key: bytes, value: wire.Value) -> Entry[T]:
        ttl = value.ttl_millis / 1000 or None
        return Entry(self._decode(key), self._decode(value.data), value.version, ttl)

    def exists(self, key: Data, *, level: ReadLevel = "strong") -> bool:
        consistency = arguments.consistency(level, arguments.READ_LEVELS)
        request = wire.ExistsRequest(key=encode(key, "key"), consistency=consistency)
        return self._calls.read(request, wire.ExistsResponse).exists

    def put(
        self,
        key: Data,
        value: Data,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
        if_absent: bool = False,
        if_present: bool = False,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        level: WriteLevel = "strong",
    ) -> int | None:
        """Returns the key's new version, or None if the condition did not hold.

        A put replaces the key's expiry. With `keep_expiry`, `ttl` applies only to a new key.
        """
        request = wire.PutRequest(
            key=encode(key, "key"),
            value=encode(value, "value"),
            consistency=arguments.consistency(level, arguments.WRITE_LEVELS),
            condition=arguments.condition(if_version, if_value, if_present, if_absent),
            ttl_millis=arguments.ttl_millis(ttl),
            keep_expiry=keep_expiry,
        )
        answer = self._calls.write(request, wire.PutResponse)
        return None if answer.not_met else answer.version

    def delete(
        self,
        key: Data,
        *,
        if_present: bool = False,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        level: WriteLevel = "strong",
    ) -> bool:
        """Returns False if the condition did not hold. Use `if_present` to learn if it existed."""
        request = wire.DeleteRequest(
            key=encode(key, "key"),
            consistency=arguments.consistency(level, arguments.WRITE_LEVELS),
            condition=arguments.condition(if_version, if_value, if_present),
        )
        return not self._calls.write(request, wire.DeleteResponse).not_met

    def increment(self, key: Data, delta: int = 1, *, ttl: Duration | None = None) -> int:
        """Adds to a counter, and returns the sum. `ttl` applies only if the key is new."""
        request = wire.IncrementRequest(
            key=encode(key, "key"),
            delta=arguments.integer(delta, "delta"),
            ttl_millis=arguments.ttl_millis(ttl),
        )
        return self._calls.write(request, wire.IncrementResponse).value

    def set_expiry(
        self,
        key: Data,
        ttl: Duration,
        *,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
    ) -> bool:
        """Lets the key expire after `ttl`. Returns False if it is absent or the condition fails."""
        millis = arguments.ttl_millis(arguments.seconds(ttl, "ttl"))
        return self._set_expiry(key, millis, arguments.condition(if_version, if_value))

    def remove_expiry(
        self, key: Data, *, if_version: int | Unset = UNSET, if_value: Data | Unset = UNSET
    ) -> bool:
        """Makes the key permanent. Returns False if it is absent or the condition fails."""
        return self._set_expiry(key, 0, arguments.condition(if_version, if_value))

    def _set_expiry(self, key: Data, millis: int, condition: wire.Condition | None) -> bool:
        request = wire.SetExpiryRequest(
            key=encode(key, "key"), ttl_millis=millis, condition=condition
        )
        return not self._calls.write(request, wire.SetExpiryResponse).not_met

    def scan(
        self,
        prefix: Data = "",
        *,
        start: Data = "",
        end: Data = "",
        limit: int | None = None,
        reverse: bool = False,
        level: ScanLevel = "strong",
    ) -> Iterator[Entry[T]]:
        """Streams the entries with a prefix, or from `start` up to but excluding `end`."""
        chunks = self._scan(wire.ScanResponse, Range.of(prefix, start, end), reverse, limit, level)
        return (self._entry(each.key, each.value) for chunk in chunks for each in chunk.entries)

    def keys(
        self,
        prefix: Data = "",
        *,
        start: Data = "",
        end: Data = "",
        limit: int | None = None,
        reverse: bool = False,
        level: ScanLevel = "strong",
    ) -> Iterator[T]:
        """Like `scan`, but transfers only the keys."""
        chunks = self._scan(wire.KeysResponse, Range.of(prefix, start, end), reverse, limit, level)
        return (self._decode(key) for chunk in chunks for key in chunk.keys)

    def _scan(
        self, response: type[Chunk], keys: Range, reverse: bool, limit: int | None, level: ScanLevel
    ) -> Iterator[Chunk]:
        if limit is not None:
            arguments.integer(limit, "limit", 0)
        consistency = arguments.consistency(level, arguments.SCAN_LEVELS)
        return self._calls.scan(response, keys, reverse, limit, consistency)

    def clear(
        self, prefix: Data = "", *, start: Data = "", end: Data = "", level: WriteLevel = "strong"
    ) -> None:
        """Deletes the keys with a prefix, or from `start` up to but excluding `end`."""
        keys = Range.of(prefix, start, end)
        consistency = arguments.consistency(level, arguments.WRITE_LEVELS)
        if not (prefix or (start and end)):
            raise ValueError("clear needs a prefix, or a start and an end; see also clear_all")
        if not keys.is_empty():
            self._calls.clear(keys, consistency)

    def clear_all(self, *, level: WriteLevel = "strong") -> None:
        """Deletes every key of the cluster."""
        # Starts at the smallest valid key, because a write id needs the offset of a key.
        self._calls.clear(Range(b"\0", b""), arguments.consistency(level, arguments.WRITE_LEVELS))

    def transact(
        self, work: Callable[[Transaction[T]], Result], *, lock: Lock | None = None
    ) -> Result:
        """Runs `work` as a transaction, again after each conflict, and returns its result.

        With `lock`, the commit fails with LOCK_LOST unless that lock is still held.
        """
        if lock is not None and not isinstance(lock, Lock):
            raise TypeError(f"lock must be a Lock, not {type(lock).__name__}")
        guard = wire.TxnCheck(key=lock._key, condition=lock._ownership()) if lock else None
        return transact(self._calls, self._decode, work, guard)

    def lock(self, name: Data, *, ttl: Duration = 10, wait: Duration | None = None) -> Lock:
        """Waits for a lock. Fails with LOCK_BUSY if another holder still has it after `wait`."""
        lock = Lock(
            self._calls, self._open_locks, encode(name, "name"), arguments.seconds(ttl, "ttl")
        )
        lock._acquire(
            float("inf") if wait is None else arguments.seconds(wait, "wait", may_be_zero=True)
        )
        return lock

    def watch(
        self,
        prefix: Data = "",
        *,
        start: Data = "",
        end: Data = "",
        snapshot: bool = False,
        cursor: bytes | None = None,
    ) -> Watch[T]:
        """Returns a watch that has begun, so it misses no later change.

        With `snapshot` it first returns the existing entries. A `cursor` continues an earlier
        watch, and takes precedence.
        """
        request = wire.WatchRequest(ranges=[Range.of(prefix, start, end).to_wire()])
        if cursor is not None:
            request.cursor = encode(cursor, "cursor")
        elif snapshot:
            request.snapshot = True
        return Watch(self._calls, request, self._decode)

    def close(self) -> None:
        """Releases the locks, ends the watches, and fails the calls in flight."""
        if self._calls.nodes.is_forked():
            return  # the locks and connections are the parent's
        release_all(self._open_locks.copy(), self._calls.timeout)
        self._calls.nodes.close()

    def __enter__(self) -> Client[T]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
