"""Reads and writes any number of keys, in requests that stay within the node's limits."""

import math
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from typing import NamedTuple

from . import _wire as wire
from ._arguments import STRONG
from ._calls import Calls, Limit
from ._errors import CairnError, PutAllError
from ._runtime import Item, Mailbox

# The window is well within a shard's retry window, so a batch can be retried after a failover.
_WINDOW_ENTRIES, _WINDOW_BYTES = 4096, 4 << 20
_BATCH_ENTRIES, _BATCH_BYTES = 500, 256 << 10
_ENTRY_BYTES = 100  # besides the key and the value
_REQUESTS_IN_FLIGHT = 32
# These say nothing about other entries.
_OF_THE_ENTRY = {
    "KEY_EMPTY",
    "KEY_TOO_LARGE",
    "VALUE_TOO_LARGE",
    "INVALID_TRANSACTION",
    "PERMISSION_DENIED",
}


def _cut(
    items: Iterable[Item], size: Callable[[Item], int], max_count: int, max_bytes: int
) -> Iterator[list[Item]]:
    """Yields parts that their last item fills. So it never reads ahead."""
    part, total = [], 0
    for item in items:
        part.append(item)
        total += size(item) + _ENTRY_BYTES
        if len(part) >= max_count or total >= max_bytes:
            yield part
            part, total = [], 0
    if part:
        yield part


async def multi_get(
    calls: Calls, keys: list[bytes], level: int, limit: Limit
) -> list[wire.Value | None]:
    values: list[wire.Value | None] = []
    if not keys:
        return values
    limits = await calls.describe(limit())
    parts = deque(_cut(keys, len, limits.max_keys_per_request, limits.max_message_bytes // 4))
    while parts:
        part = parts.popleft()
        try:
            values += await calls.multi_get(part, level, limit())
        except CairnError as error:
            if error.reason not in ("ANSWER_TOO_LARGE", "TOO_MANY_KEYS") or len(part) == 1:
                raise
            half = len(part) // 2
            parts.extendleft((part[half:], part[:half]))
    return values


class _Entry(NamedTuple):
    key: bytes
    value: bytes
    position: int
    replaced: "_Entry | None"  # the previous entry of this key in the window


class BulkWrite:
    """Writes one window of entries after the other, each as transactions within one shard.

    A transaction that is refused is sent again entry by entry, so a bad entry fails alone. Any
    other failure stops the requests that are not sent yet. Of a key's entries in a window only the
    last is sent, and counts for the others too, unless its value is refused.
    """

    def __init__(self, calls: Calls, options: wire.PutRequest, limit: Limit) -> None:
        self._calls = calls
        self._options = options
        self._limit = limit
        self._failures: dict[int, CairnError] = {}
        self._unsent: CairnError | None = None
        self._input_error: Exception | None = None

    async def put_all(self, entries: Iterable[tuple[bytes, bytes]]) -> None:
        read = 0
        for window in _cut(self._until_error(entries), _size, _WINDOW_ENTRIES, _WINDOW_BYTES):
            newest: dict[bytes, _Entry] = {}
            for position, (key, value) in enumerate(window, read):
                newest[key] = _Entry(key, value, position, newest.get(key))
            read += len(window)
            await self._write_window(list(newest.values()))
            if self._failures:
                raise PutAllError(read, self._failures) from self._input_error
        if self._input_error:
            raise self._input_error

    def _until_error(self, entries: Iterable[Item]) -> Iterator[Item]:
        """Holds back an error of the input, so that the entries before it are written."""
        try:
            yield from entries
        except Exception as error:
            self._input_error = error

    async def _write_window(self, entries: list[_Entry]) -> None:
        try:
            limits = await self._calls.describe(self._limit())
        except CairnError as error:
            self._on_failure(entries, error)
            return
        is_strong = self._options.consistency == STRONG  # transactions always are
        max_count = min(_BATCH_ENTRIES, limits.max_keys_per_request) if is_strong else 1
        max_bytes = min(_BATCH_BYTES, limits.max_message_bytes // 4)
        by_shard: dict[bytes, list[_Entry]] = {}
        for entry in entries:
            by_shard.setdefault(self._calls.nodes.offsets.shard_start(entry.key), []).append(entry)
        batches = deque(
            batch for own in by_shard.values() for batch in _cut(own, _size, max_count, max_bytes)
        )
        while batches:
            batches = await self._send_concurrently(batches)

    async def _send_concurrently(self, batches: deque[list[_Entry]]) -> deque[list[_Entry]]:
        """Returns the entries to send next, each as a batch of its own.

        It waits for the batches and not for its helpers, which the program may cancel at any time,
        even before they start.
        """
        runtime, count = self._calls.nodes.runtime, len(batches)
        ended: Mailbox[list[_Entry]] = runtime.mailbox()

        async def send() -> None:
            while batch := _pop(batches):
                again = []
                try:
                    again = await self._send(batch)
                except BaseException as error:
                    self._stop(batch, CairnError("CANCELLED", f"Ended by {error!r}.", "UNKNOWN"))
                    raise
                finally:
                    ended.put(again)

        helpers = []
        try:
            for _ in range(min(count, _REQUESTS_IN_FLIGHT) - 1):
                sending = send()
                try:
                    helpers.append(runtime.spawn("put_all", sending))
                except RuntimeError:
                    sending.close()
                    break
            await send()
            results = [await ended.get(math.inf) for _ in range(count)]
            return deque([entry] for again in results for entry in again or ())
        finally:
            batches.clear()
            for cancel in helpers:
                cancel()

    async def _send(self, batch: list[_Entry]) -> list[_Entry]:
        """Returns the entries that must now be sent one by one."""
        if self._unsent:
            self._on_failure(batch, self._unsent)
            return []
        try:
            if len(batch) == 1:
                request = wire.PutRequest(key=batch[0].key, value=batch[0].value)
                request.MergeFrom(self._options)
                await self._calls.write(request, wire.PutResponse, self._limit())
            else:
                await self._calls.commit(self._transaction(batch), self._limit())
        except CairnError as error:
            if error.reason not in _OF_THE_ENTRY or error.outcome != "NOT_APPLIED":
                self._stop(batch, error)
            elif len(batch) > 1:
                return batch
            elif error.reason == "VALUE_TOO_LARGE" and batch[0].replaced:
                self._failures[batch[0].position] = error
                return [batch[0].replaced]
            else:
                self._on_failure(batch, error)
        return []

    def _transaction(self, batch: list[_Entry]) -> wire.TxnRequest:
        ttl, keep = self._options.ttl_millis, self._options.keep_expiry
        puts = (
            wire.TxnPut(key=key, value=value, ttl_millis=ttl, keep_expiry=keep)
            for key, value, *_ in batch
        )
        return wire.TxnRequest(writes=[wire.TxnWrite(put=put) for put in puts])

    def _stop(self, batch: list[_Entry], error: CairnError) -> None:
        self._on_failure(batch, error)
        self._unsent = CairnError(error.reason, f"Not sent, after: {error.message}")

    def _on_failure(self, entries: Iterable[_Entry | None], error: CairnError) -> None:
        for entry in entries:
            while entry:
                self._failures[entry.position] = error
                entry = entry.replaced


def _size(entry: tuple[bytes, bytes] | _Entry) -> int:
    return len(entry[0]) + len(entry[1])


def _pop(batches: deque[Item]) -> Item | None:
    try:
        return batches.popleft()
    except IndexError:
        return None
