"""The calls that programs make, as coroutines. `_blocking` runs them for programs with threads."""

from __future__ import annotations

import asyncio
import inspect
import math
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Generic, TypeVar, overload

from . import _arguments as arguments
from . import _forks as forks
from . import _wire as wire
from ._arguments import (
    UNSET,
    Data,
    Duration,
    Key,
    ReadLevel,
    ScanLevel,
    T,
    Unset,
    WriteLevel,
    encode,
    encode_key,
    key_decoder,
)
from ._bulk import BulkWrite
from ._calls import Calls
from ._lock import Lease, Lock, release_all
from ._multi_get import data_only, multi_get
from ._nodes import Nodes
from ._range import Range
from ._runtime import Runtime
from ._scan import Chunk, Chunks, Scan, keys_of
from ._settings import Credentials, File, parse_endpoints
from ._tasks import Tasks
from ._transaction import Result, Transaction, transact
from ._tuples import KeyTuple
from ._watch import Watch

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._arguments import ScanOptions, WatchOptions

Entries = Mapping[Any, Data] | Iterable[tuple[Key, Data]]
Resource = TypeVar("Resource", bound=AbstractAsyncContextManager[Any])


def connect(
    endpoints: str | Sequence[str] | None = None,
    *,
    timeout: Duration = 15,
    tls_ca: File | None = None,
    tls_certificate: File | None = None,
    tls_key: File | None = None,
    token: str | None = None,
    token_file: File | None = None,
    insecure: bool | None = None,
) -> Client[str]:
    """Like `cairn_client.connect`. Needs no event loop, because only the first call connects."""
    credentials = Credentials(tls_ca, tls_certificate, tls_key, token, token_file, insecure)
    return create(endpoints, timeout, credentials, Tasks())


def create(
    endpoints: str | Sequence[str] | None,
    timeout: Duration,
    credentials: Credentials,
    runtime: Runtime,
) -> Client[str]:
    addresses = parse_endpoints(endpoints)
    credentials.check_endpoints(addresses)
    nodes = Nodes(addresses, credentials, runtime)
    return Client(Calls(nodes, arguments.seconds(timeout, "timeout")), set(), arguments.as_text)


@dataclass(frozen=True)
class Entry(Generic[T]):
    """A stored key. `ttl` is the approximate number of seconds left, or None without an expiry."""

    key: T
    value: T
    version: int
    ttl: float | None


@dataclass(frozen=True)
class Increment:
    """The result of `try_increment`, which is true if the increment was applied.

    `value` is the counter's number in either case, and `ttl` is as in an Entry.
    """

    applied: bool
    value: int
    ttl: float | None

    def __bool__(self) -> bool:
        return self.applied


class Opening(Coroutine[Any, Any, Resource]):
    """A coroutine that returns a lock or a watch. `async with` awaits it and closes the result."""

    def __init__(self, opening: Coroutine[Any, Any, Resource]) -> None:
        self._opening = opening

    def __await__(self) -> Generator[Any, None, Resource]:
        return self._opening.__await__()

    def send(self, value: Any) -> Any:
        return self._opening.send(value)

    def throw(self, *exception: Any) -> Any:
        return self._opening.throw(*exception)

    def close(self) -> None:
        self._opening.close()

    async def __aenter__(self) -> Resource:
        self._resource = await self._opening
        return self._resource

    async def __aexit__(self, *exception: Any) -> None:
        await self._resource.__aexit__(*exception)


class Client(Generic[T]):
    """A client of one cluster, for the tasks of one event loop; get it from `connect`.

    The calls are those of `cairn_client.Client`. A write that is cancelled may still be applied.
    """

    def __init__(self, calls: Calls, open_leases: set[Lease], decode: Callable[..., T]) -> None:
        self._calls = calls
        self._open_leases = open_leases
        self._decode: Callable[..., T] = decode

    @property
    def binary(self) -> Client[bytes]:
        """A view of this client that returns keys and values as bytes."""
        return Client(self._calls, self._open_leases, arguments.as_bytes)

    async def get(
        self, key: Key, *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> T | None:
        """Returns the key's value, or None if the key does not exist."""
        value = await self._get(key, level, timeout)
        return None if value is None else self._decode(value.data)

    async def get_entry(
        self, key: Key, *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> Entry[T] | None:
        """Like `get`, but with the version and the time to live."""
        value = await self._get(key, level, timeout)
        if value is None:
            return None
        return self._entry(key_decoder(self._decode, key)(encode_key(key)), value)

    async def _get(self, key: Key, level: ReadLevel, timeout: Duration | None) -> wire.Value | None:
        consistency = arguments.consistency(level, arguments.READ_LEVELS)
        request = wire.GetRequest(key=encode_key(key), consistency=consistency)
        answer = await self._calls.read(request, wire.GetResponse, self._calls.seconds(timeout))
        return answer.value if answer.HasField("value") else None

    def _entry(self, key: T, value: wire.Value) -> Entry[T]:
        ttl = value.ttl_millis / 1000 or None
        return Entry(key, self._decode(value.data), value.version, ttl)

    async def multi_get(
        self, keys: Iterable[Key], *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> list[T | None]:
        """Returns the keys' values in their order, with None for a key that does not exist."""
        consistency = arguments.consistency(level, arguments.READ_LEVELS)
        raw, limit = arguments.encode_keys(keys), self._calls.limit(timeout)
        values = await multi_get(self._calls, raw, consistency, limit, data_only)
        return arguments.decode_all(self._decode, values)

    async def exists(
        self, key: Key, *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> bool:
        consistency = arguments.consistency(level, arguments.READ_LEVELS)
        request = wire.ExistsRequest(key=encode_key(key), consistency=consistency)
        seconds = self._calls.seconds(timeout)
        return (await self._calls.read(request, wire.ExistsResponse, seconds)).exists

    async def put(
        self,
        key: Key,
        value: Data,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
        if_absent: bool = False,
        if_present: bool = False,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        level: WriteLevel = "strong",
        timeout: Duration | None = None,
    ) -> int | None:
        """Returns the key's new version, or None if the condition did not hold.

        A put replaces the key's expiry. With `keep_expiry`, `ttl` applies only to a new key.
        """
        request = wire.PutRequest(
            key=encode_key(key),
            value=encode(value, "value"),
            consistency=arguments.consistency(level, arguments.WRITE_LEVELS),
            condition=arguments.condition(if_version, if_value, if_present, if_absent),
            ttl_millis=arguments.ttl_millis(ttl),
            keep_expiry=keep_expiry,
        )
        answer = await self._calls.write(request, wire.PutResponse, self._calls.seconds(timeout))
        return None if answer.not_met else answer.version

    async def put_all(
        self,
        entries: Entries,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
        level: WriteLevel = "strong",
        timeout: Duration | None = None,
    ) -> None:
        """Writes a mapping or (key, value) pairs, but not atomically. Fails with a PutAllError."""
        options = wire.PutRequest(
            consistency=arguments.consistency(level, arguments.WRITE_LEVELS),
            ttl_millis=arguments.ttl_millis(ttl),
            keep_expiry=keep_expiry,
        )
        writer = BulkWrite(self._calls, options, self._calls.limit(timeout))
        await writer.put_all(arguments.encode_pairs(entries))

    async def delete(
        self,
        key: Key,
        *,
        if_present: bool = False,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        level: WriteLevel = "strong",
        timeout: Duration | None = None,
    ) -> bool:
        """Returns False if the condition did not hold. Use `if_present` to learn if it existed."""
        request = wire.DeleteRequest(
            key=encode_key(key),
            consistency=arguments.consistency(level, arguments.WRITE_LEVELS),
            condition=arguments.condition(if_version, if_value, if_present),
        )
        seconds = self._calls.seconds(timeout)
        return not (await self._calls.write(request, wire.DeleteResponse, seconds)).not_met

    async def increment(
        self,
        key: Key,
        delta: int = 1,
        *,
        ttl: Duration | None = None,
        timeout: Duration | None = None,
    ) -> int:
        """Adds to a counter, and returns the sum. `ttl` applies only if the key is new."""
        request = wire.IncrementRequest(
            key=encode_key(key),
            delta=arguments.integer(delta, "delta"),
            ttl_millis=arguments.ttl_millis(ttl),
        )
        seconds = self._calls.seconds(timeout)
        return (await self._calls.write(request, wire.IncrementResponse, seconds)).value

    async def try_increment(
        self,
        key: Key,
        delta: int = 1,
        *,
        min: int | None = None,
        max: int | None = None,
        ttl: Duration | None = None,
        timeout: Duration | None = None,
    ) -> Increment:
        """Like `increment`, but writes nothing if the sum would be below `min` or above `max`."""
        least = -(2**63) if min is None else arguments.integer(min, "min")
        if max is not None and arguments.integer(max, "max") < least:
            raise ValueError(f"min must not be greater than max, but {min} > {max}")
        request = wire.IncrementRequest(
            key=encode_key(key),
            delta=arguments.integer(delta, "delta"),
            ttl_millis=arguments.ttl_millis(ttl),
            min=least,  # always, because a node that knows no bounds reports no time left either
            max=max,
        )
        seconds = self._calls.seconds(timeout)
        answer = await self._calls.write(request, wire.IncrementResponse, seconds)
        return Increment(not answer.not_met, answer.value, answer.ttl_millis / 1000 or None)

    async def set_expiry(
        self,
        key: Key,
        ttl: Duration,
        *,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        timeout: Duration | None = None,
    ) -> bool:
        """Lets the key expire after `ttl`. Returns False if it is absent or the condition fails."""
        millis = arguments.ttl_millis(arguments.seconds(ttl, "ttl"))
        condition = arguments.condition(if_version, if_value)
        return await self._set_expiry(key, millis, condition, timeout)

    async def remove_expiry(
        self,
        key: Key,
        *,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        timeout: Duration | None = None,
    ) -> bool:
        """Makes the key permanent. Returns False if it is absent or the condition fails."""
        return await self._set_expiry(key, 0, arguments.condition(if_version, if_value), timeout)

    async def _set_expiry(
        self, key: Key, millis: int, condition: wire.Condition | None, timeout: Duration | None
    ) -> bool:
        request = wire.SetExpiryRequest(key=encode_key(key), ttl_millis=millis, condition=condition)
        seconds = self._calls.seconds(timeout)
        return not (await self._calls.write(request, wire.SetExpiryResponse, seconds)).not_met

    @overload
    def scan(self, prefix: Data = "", **options: Unpack[ScanOptions[Data]]) -> Scan[Entry[T]]: ...
    @overload
    def scan(
        self, prefix: KeyTuple = (), **options: Unpack[ScanOptions[KeyTuple]]
    ) -> Scan[Entry[Any]]: ...
    def scan(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        after: Key | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: ScanLevel = "strong",
        timeout: Duration | None = None,
    ) -> Scan[Entry[Any]]:
        """Streams the entries with a prefix, or from `start` up to but excluding `end`.

        For the next page, pass the last key as `after`. Tuples as bounds yield tuples as keys.
        """
        keys = Range.of(prefix, start, end)
        chunks = self._chunks(wire.ScanResponse, keys, after, reverse, limit, level, timeout)
        decode_key = key_decoder(self._decode, prefix, start, end, after)

        def entry(each: wire.Entry) -> Entry[Any]:
            return self._entry(decode_key(each.key), each.value)

        return Scan(chunks, lambda chunk: map(entry, chunk.entries))

    @overload
    def keys(self, prefix: Data = "", **options: Unpack[ScanOptions[Data]]) -> Scan[T]: ...
    @overload
    def keys(
        self, prefix: KeyTuple = (), **options: Unpack[ScanOptions[KeyTuple]]
    ) -> Scan[KeyTuple]: ...
    def keys(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        after: Key | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: ScanLevel = "strong",
        timeout: Duration | None = None,
    ) -> Scan[Any]:
        """Like `scan`, but transfers only the keys."""
        keys = Range.of(prefix, start, end)
        chunks = self._chunks(wire.KeysResponse, keys, after, reverse, limit, level, timeout)
        decode_key = key_decoder(self._decode, prefix, start, end, after)
        return Scan(chunks, lambda chunk: map(decode_key, keys_of(chunk)))

    def _chunks(
        self,
        response: type[Chunk],
        keys: Range,
        after: Key | None,
        reverse: bool,
        limit: int | None,
        level: ScanLevel,
        timeout: Duration | None,
    ) -> Chunks[Chunk]:
        if limit is not None:
            arguments.integer(limit, "limit", 0)
        consistency = arguments.consistency(level, arguments.SCAN_LEVELS)
        seconds = self._calls.seconds(timeout)
        last, reverse = arguments.encode_after(after), arguments.flag(reverse, "reverse")
        return Chunks(
            self._calls, response, keys, last, reverse, limit, consistency, lambda: seconds
        )

    async def clear(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        level: WriteLevel = "strong",
        timeout: Duration | None = None,
    ) -> None:
        """Deletes the keys with a prefix, or from `start` up to but excluding `end`."""
        keys = Range.to_clear(prefix, start, end)
        consistency = arguments.consistency(level, arguments.WRITE_LEVELS)
        if not keys.is_empty():
            await self._calls.clear(keys, consistency, self._calls.limit(timeout))

    async def clear_all(
        self, *, level: WriteLevel = "strong", timeout: Duration | None = None
    ) -> None:
        """Deletes every key of the cluster."""
        consistency = arguments.consistency(level, arguments.WRITE_LEVELS)
        # Starts at the smallest valid key, because a write id needs the offset of a key.
        await self._calls.clear(Range(b"\0", b""), consistency, self._calls.limit(timeout))

    @overload
    async def transact(
        self,
        work: Callable[[Transaction[T]], Awaitable[Result]],
        *,
        lock: Lock | None = None,
        timeout: Duration | None = None,
    ) -> Result: ...
    @overload
    async def transact(
        self,
        work: Callable[[Transaction[T]], Result],
        *,
        lock: Lock | None = None,
        timeout: Duration | None = None,
    ) -> Result: ...
    async def transact(
        self,
        work: Callable[[Transaction[T]], Awaitable[Result] | Result],
        *,
        lock: Lock | None = None,
        timeout: Duration | None = None,
    ) -> Result:
        """Runs `work` as a transaction, again after each conflict, and returns its result.

        With `lock`, the commit fails with LOCK_LOST unless that lock is still held.
        """
        if lock is not None and not isinstance(lock, Lock):
            raise TypeError(f"lock must be a Lock, not {type(lock).__name__}")

        async def run(transaction: Transaction[T]) -> Result:
            returned = work(transaction)
            result: Result = await returned if inspect.isawaitable(returned) else returned
            return result

        guard = lock._lease.guard() if lock else None
        return await transact(self._calls, self._decode, run, guard, self._calls.limit(timeout))

    def lock(self, name: Key, *, ttl: Duration = 10, wait: Duration | None = None) -> Opening[Lock]:
        """Waits for a lock. Fails with LOCK_BUSY if another holder still has it after `wait`."""

        async def acquire() -> Lock:
            return Lock(await self._lease(name, ttl, wait, asyncio.Event()))

        return Opening(acquire())

    async def _lease(
        self,
        name: Key,
        ttl: Duration,
        wait: Duration | None,
        lost: Any,
        is_cancelled: Callable[[], bool] = lambda: False,
    ) -> Lease:
        key, seconds = encode_key(name, "name"), arguments.seconds(ttl, "ttl")
        lease = Lease(self._calls, self._open_leases, key, seconds, lost)
        patience = math.inf if wait is None else arguments.seconds(wait, "wait", may_be_zero=True)
        await lease.acquire(patience, is_cancelled)
        return lease

    @overload
    def watch(
        self, prefix: Data = "", **options: Unpack[WatchOptions[Data]]
    ) -> Opening[Watch[T]]: ...
    @overload
    def watch(
        self, prefix: KeyTuple = (), **options: Unpack[WatchOptions[KeyTuple]]
    ) -> Opening[Watch[Any]]: ...
    def watch(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        snapshot: bool = False,
        cursor: bytes | None = None,
        timeout: Duration | None = None,
    ) -> Opening[Watch[Any]]:
        """Returns a watch that has begun, so it misses no later change.

        With `snapshot` it first returns the existing entries. A `cursor` continues an earlier
        watch, and takes precedence.
        """
        request = wire.WatchRequest(ranges=[Range.of(prefix, start, end).to_wire()])
        if cursor is not None:
            request.cursor = encode(cursor, "cursor")
        elif snapshot:
            request.snapshot = True
        watch = Watch(
            self._calls, request, self._decode, key_decoder(self._decode, prefix, start, end)
        )
        return Opening(watch._begin(self._calls.seconds(timeout)))

    async def close(self) -> None:
        """Releases the locks, ends the watches, and fails the calls in flight."""
        if not forks.is_forked():  # otherwise the locks and connections are the parent's
            runtime = self._calls.nodes.runtime
            await runtime.finish(self._close())
            await runtime.join()

    async def _close(self) -> None:
        await release_all(self._calls, self._open_leases)
        await self._calls.nodes.close()

    async def __aenter__(self) -> Client[T]:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()
