"""The interface for programs with threads. Each call runs the coroutine of the same name."""

from __future__ import annotations

import sys
import threading
import weakref
from collections.abc import Callable, Coroutine, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, Generic, overload

from . import _client, _transaction, _watch
from ._arguments import UNSET, Data, Duration, Key, ReadLevel, ScanLevel, T, Unset, WriteLevel
from ._client import Entries, Entry, Increment
from ._lock import Lease
from ._operations import Handle
from ._runtime import Item
from ._scan import Scan
from ._settings import Credentials, File
from ._threads import Threads, run
from ._to_thread import Recipient
from ._transaction import Result
from ._tuples import KeyTuple
from ._watch import Change

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._arguments import PageOptions, ScanOptions, WatchOptions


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
    """Returns a client, which opens its connection with the first call.

    `endpoints` are host:port addresses, in a list or separated by commas. `timeout` limits each
    call with its retries. Without TLS, a token goes only to loopback, unless `insecure` is true.
    The defaults come from the environment variables of the `cairn` command.
    """
    credentials = Credentials(tls_ca, tls_certificate, tls_key, token, token_file, insecure)
    return Client(_client.create(endpoints, timeout, credentials, Threads()))


class Client(Generic[T]):
    """A client of one cluster; get it from `connect`. Thread-safe.

    Keys and values may be given as text or bytes, keys also as tuples, and durations as seconds or
    a timedelta. A call's `timeout` replaces that of the client.
    """

    def __init__(self, client: _client.Client[T]) -> None:
        self._client: _client.Client[T] = client

    @property
    def binary(self) -> Client[bytes]:
        """A view of this client that returns keys and values as bytes."""
        return Client(self._client.binary)

    def get(
        self, key: Key, *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> T | None:
        """Returns the key's value, or None if the key does not exist."""
        return run(self._client.get(key, level=level, timeout=timeout))

    def get_entry(
        self, key: Key, *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> Entry[T] | None:
        """Like `get`, but with the version and the time to live."""
        return run(self._client.get_entry(key, level=level, timeout=timeout))

    def multi_get(
        self, keys: Iterable[Key], *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> list[T | None]:
        """Returns the keys' values in their order, with None for a key that does not exist."""
        return run(self._client.multi_get(keys, level=level, timeout=timeout))

    def exists(
        self, key: Key, *, level: ReadLevel = "strong", timeout: Duration | None = None
    ) -> bool:
        return run(self._client.exists(key, level=level, timeout=timeout))

    def put(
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
        return run(
            self._client.put(
                key,
                value,
                ttl=ttl,
                keep_expiry=keep_expiry,
                if_absent=if_absent,
                if_present=if_present,
                if_version=if_version,
                if_value=if_value,
                level=level,
                timeout=timeout,
            )
        )

    def put_all(
        self,
        entries: Entries,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
        level: WriteLevel = "strong",
        timeout: Duration | None = None,
    ) -> None:
        """Writes a mapping or (key, value) pairs, but not atomically. Fails with a PutAllError."""
        run(
            self._client.put_all(
                entries, ttl=ttl, keep_expiry=keep_expiry, level=level, timeout=timeout
            )
        )

    def delete(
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
        return run(
            self._client.delete(
                key,
                if_present=if_present,
                if_version=if_version,
                if_value=if_value,
                level=level,
                timeout=timeout,
            )
        )

    def increment(
        self,
        key: Key,
        delta: int = 1,
        *,
        ttl: Duration | None = None,
        timeout: Duration | None = None,
    ) -> int:
        """Adds to a counter, and returns the sum. `ttl` applies only if the key is new."""
        return run(self._client.increment(key, delta, ttl=ttl, timeout=timeout))

    def try_increment(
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
        return run(
            self._client.try_increment(key, delta, min=min, max=max, ttl=ttl, timeout=timeout)
        )

    def set_expiry(
        self,
        key: Key,
        ttl: Duration,
        *,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        timeout: Duration | None = None,
    ) -> bool:
        """Lets the key expire after `ttl`. Returns False if it is absent or the condition fails."""
        return run(
            self._client.set_expiry(
                key, ttl, if_version=if_version, if_value=if_value, timeout=timeout
            )
        )

    def remove_expiry(
        self,
        key: Key,
        *,
        if_version: int | Unset = UNSET,
        if_value: Data | Unset = UNSET,
        timeout: Duration | None = None,
    ) -> bool:
        """Makes the key permanent. Returns False if it is absent or the condition fails."""
        return run(
            self._client.remove_expiry(
                key, if_version=if_version, if_value=if_value, timeout=timeout
            )
        )

    @overload
    def scan(
        self, prefix: Data = "", **options: Unpack[ScanOptions[Data]]
    ) -> Iterator[Entry[T]]: ...
    @overload
    def scan(
        self, prefix: KeyTuple = (), **options: Unpack[ScanOptions[KeyTuple]]
    ) -> Iterator[Entry[Any]]: ...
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
    ) -> Iterator[Entry[Any]]:
        """Streams the entries with a prefix, or from `start` up to but excluding `end`.

        For the next page, pass the last key as `after`. Tuples as bounds yield tuples as keys.
        """
        scan: Callable[..., Scan[Entry[Any]]] = self._client.scan
        return _iterate(
            scan(
                prefix,
                start=start,
                end=end,
                after=after,
                limit=limit,
                reverse=reverse,
                level=level,
                timeout=timeout,
            )
        )

    @overload
    def keys(self, prefix: Data = "", **options: Unpack[ScanOptions[Data]]) -> Iterator[T]: ...
    @overload
    def keys(
        self, prefix: KeyTuple = (), **options: Unpack[ScanOptions[KeyTuple]]
    ) -> Iterator[KeyTuple]: ...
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
    ) -> Iterator[Any]:
        """Like `scan`, but transfers only the keys."""
        keys: Callable[..., Scan[Any]] = self._client.keys
        return _iterate(
            keys(
                prefix,
                start=start,
                end=end,
                after=after,
                limit=limit,
                reverse=reverse,
                level=level,
                timeout=timeout,
            )
        )

    def clear(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        level: WriteLevel = "strong",
        timeout: Duration | None = None,
    ) -> None:
        """Deletes the keys with a prefix, or from `start` up to but excluding `end`."""
        run(self._client.clear(prefix, start=start, end=end, level=level, timeout=timeout))

    def clear_all(self, *, level: WriteLevel = "strong", timeout: Duration | None = None) -> None:
        """Deletes every key of the cluster."""
        run(self._client.clear_all(level=level, timeout=timeout))

    def transact(
        self,
        work: Callable[[Transaction[T]], Result],
        *,
        lock: Lock | None = None,
        timeout: Duration | None = None,
    ) -> Result:
        """Runs `work` as a transaction, again after each conflict, and returns its result.

        With `lock`, the commit fails with LOCK_LOST unless that lock is still held.
        """
        if lock is not None and not isinstance(lock, Lock):
            raise TypeError(f"lock must be a Lock, not {type(lock).__name__}")

        async def run_work(transaction: _transaction.Transaction[T]) -> Result:
            try:
                return work(Transaction(transaction))
            except StopIteration as stop:
                raise _Stopped(stop) from None

        calls, decode = self._client._calls, self._client._decode
        guard = lock._lease.guard() if lock else None
        try:
            return run(_transaction.transact(calls, decode, run_work, guard, calls.limit(timeout)))
        except _Stopped as stopped:
            raise stopped.args[0] from None

    def lock(self, name: Key, *, ttl: Duration = 10, wait: Duration | None = None) -> Lock:
        """Waits for a lock. Fails with LOCK_BUSY if another holder still has it after `wait`."""
        recipient = Recipient(sys._getframe().f_back)
        lease = run(self._client._lease(name, ttl, wait, threading.Event(), recipient.is_cancelled))
        lock = Lock(lease)
        # Even after a cancellation, a cache or a finished future may still pass the lock on.
        recipient.on_cancellation(lambda: weakref.finalize(lock, lease.abandon))
        return lock

    @overload
    def watch(self, prefix: Data = "", **options: Unpack[WatchOptions[Data]]) -> Watch[T]: ...
    @overload
    def watch(
        self, prefix: KeyTuple = (), **options: Unpack[WatchOptions[KeyTuple]]
    ) -> Watch[Any]: ...
    def watch(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        snapshot: bool = False,
        cursor: bytes | None = None,
        timeout: Duration | None = None,
    ) -> Watch[Any]:
        """Returns a watch that has begun, so it misses no later change.

        With `snapshot` it first returns the existing entries. A `cursor` continues an earlier
        watch, and takes precedence.
        """
        watch: Callable[..., _client.Opening[_watch.Watch[Any]]] = self._client.watch
        return Watch(
            run(
                watch(
                    prefix, start=start, end=end, snapshot=snapshot, cursor=cursor, timeout=timeout
                )
            )
        )

    def close(self) -> None:
        """Releases the locks, ends the watches, and fails the calls in flight."""
        run(self._client.close())

    def __enter__(self) -> Client[T]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class _Stopped(Exception):
    """Carries a StopIteration through coroutines, which would turn it into a RuntimeError."""


def _iterate(scan: Scan[Item]) -> Iterator[Item]:
    while run(scan._fetch()):
        yield from scan._unread


class Transaction(Handle, Generic[T]):
    """Reads see the store and the transaction's own writes, which are buffered until the commit.

    Use it only inside the function that `Client.transact` runs, and in threads that it joins.
    """

    def __init__(self, transaction: _transaction.Transaction[T]) -> None:
        self._transaction: _transaction.Transaction[T] = transaction
        self._operations = transaction._operations

    def get(self, key: Key) -> T | None:
        """Returns the key's value, or None if the key does not exist."""
        return run(self._transaction.get(key))

    def exists(self, key: Key) -> bool:
        return run(self._transaction.exists(key))

    def multi_get(self, keys: Iterable[Key]) -> list[T | None]:
        """Like `get` for each key, but with few requests."""
        return run(self._transaction.multi_get(keys))

    @overload
    def scan(
        self, prefix: Data = "", **options: Unpack[PageOptions[Data]]
    ) -> list[tuple[T, T]]: ...
    @overload
    def scan(
        self, prefix: KeyTuple = (), **options: Unpack[PageOptions[KeyTuple]]
    ) -> list[tuple[KeyTuple, T]]: ...
    def scan(
        self,
        prefix: Key = "",
        *,
        start: Key = "",
        end: Key = "",
        after: Key | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> list[tuple[Any, T]]:
        """Returns (key, value) pairs. Changes beyond the last pair of a limit are no conflict."""
        scan: Callable[..., Coroutine[Any, Any, list[tuple[Any, T]]]] = self._transaction.scan
        return run(scan(prefix, start=start, end=end, after=after, limit=limit, reverse=reverse))

    def put(
        self, key: Key, value: Data, *, ttl: Duration | None = None, keep_expiry: bool = False
    ) -> None:
        self._transaction.put(key, value, ttl=ttl, keep_expiry=keep_expiry)

    def delete(self, key: Key) -> None:
        self._transaction.delete(key)

    def clear(self, prefix: Key = "", *, start: Key = "", end: Key = "") -> None:
        """Deletes the keys with a prefix, or from `start` up to but excluding `end`."""
        self._transaction.clear(prefix, start=start, end=end)

    def increment(self, key: Key, delta: int = 1, *, ttl: Duration | None = None) -> None:
        """Adds to a counter without reading it, so concurrent increments do not conflict."""
        self._transaction.increment(key, delta, ttl=ttl)


class Lock:
    """A held lock, which a background thread renews. Thread-safe, and not reentrant."""

    token: int
    """The fencing token. Every later holder has a larger token."""

    lost: threading.Event
    """Set when the lock is lost or its client is closed, but not by `release`."""

    def __init__(self, lease: Lease) -> None:
        self._lease = lease
        self.token = lease.token
        self.lost = lease.lost

    @property
    def held(self) -> bool:
        """True as long as nobody else can have the lock."""
        return self._lease.is_held()

    def release(self) -> None:
        """Releases the lock. If no node answers, the lock expires instead. May be called twice."""
        run(self._lease.release())

    def __enter__(self) -> Lock:
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()


class Watch(Generic[T]):
    """An iterator of changes. One thread may read it, and any thread may close it."""

    def __init__(self, watch: _watch.Watch[T]) -> None:
        self._watch: _watch.Watch[T] = watch

    @property
    def cursor(self) -> bytes:
        """A position from which a new watch misses no change that this one has yet to return."""
        return self._watch.cursor

    def __iter__(self) -> Watch[T]:
        return self

    def __next__(self) -> Change[T]:
        try:
            return run(self._watch.__anext__())
        except StopAsyncIteration:
            raise StopIteration from None

    def poll(self, timeout: Duration) -> Change[T] | None:
        """Returns the next change, or None after the timeout."""
        return run(self._watch.poll(timeout))

    def close(self) -> None:
        """Ends the iteration, also in a thread that is waiting for a change."""
        run(self._watch.close())

    def __enter__(self) -> Watch[T]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
