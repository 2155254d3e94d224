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
    positions: list[int]  # of all entries with this key in the window


class BulkWrite:
    """Writes one window of entries after the other, each as transactions within one shard.

    A transaction that is refused is sent again entry by entry, so a bad entry fails alone. Any
    other failure stops the requests that are not sent yet.
    """

    def __init__(self, calls: Calls, options: wire.PutRequest, limit: Limit) -> None:
        self._calls = calls
        self._options = options
        self._limit = limit
        self._failures: dict[int, CairnError] = {}
        self._unsent: CairnError | None = None

    async def put_all(self, entries: Iterable[tuple[bytes, bytes]]) -> None:
        read = 0
        for window in _cut(entries, _size, _WINDOW_ENTRIES, _WINDOW_BYTES):
            newest: dict[bytes, _Entry] = {}
            for position, (key, value) in enumerate(window, read):
                newest[key] = _Entry(key, value, newest[key].positions if key in newest else [])
                newest[key].positions.append(position)
            read += len(window)
            await self._write_window(list(newest.values()))
            if self._failures:
                raise PutAllError(read, self._failures)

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
        """Returns the entries of the refused batches, each as a batch of its own."""
        runtime = self._calls.nodes.runtime
        refused: deque[list[_Entry]] = deque()
        ended: Mailbox[Exception | bool] = runtime.mailbox()

        async def send() -> None:
            while batch := _pop(batches):
                if not await self._send(batch):
                    refused.extend([entry] for entry in batch)

        async def assist() -> None:
            result: Exception | bool = True
            try:
                await send()
            except Exception as error:
                result = error
            finally:
                ended.put(result)

        helpers = []
        try:
            for _ in range(min(len(batches), _REQUESTS_IN_FLIGHT) - 1):
                assisting = assist()
                try:
                    helpers.append(runtime.spawn("put_all", assisting))
                except RuntimeError:
                    assisting.close()
                    break
            await send()
            for _ in helpers:
                if isinstance(result := await ended.get(math.inf), Exception):
                    raise result
        finally:
            batches.clear()
            for cancel in helpers:
                cancel()
        return refused

    async def _send(self, batch: list[_Entry]) -> bool:
        """Returns False if the entries must be sent one by one."""
        if self._unsent:
            self._on_failure(batch, self._unsent)
            return True
        try:
            if len(batch) == 1:
                request = wire.PutRequest(key=batch[0].key, value=batch[0].value)
                request.MergeFrom(self._options)
                await self._calls.write(request, wire.PutResponse, self._limit())
            else:
                await self._calls.commit(self._transaction(batch), self._limit())
        except CairnError as error:
            is_refused = error.reason in _OF_THE_ENTRY and error.outcome == "NOT_APPLIED"
            if is_refused and len(batch) > 1:
                return False
            self._on_failure(batch, error)
            if not is_refused:
                self._unsent = CairnError(error.reason, f"Not sent, after: {error.message}")
        return True

    def _transaction(self, batch: list[_Entry]) -> wire.TxnRequest:
        ttl, keep = self._options.ttl_millis, self._options.keep_expiry
        puts = (
            wire.TxnPut(key=key, value=value, ttl_millis=ttl, keep_expiry=keep)
            for key, value, _ in batch
        )
        return wire.TxnRequest(writes=[wire.TxnWrite(put=put) for put in puts])

    def _on_failure(self, entries: list[_Entry], error: CairnError) -> None:
        self._failures.update({at: error for entry in entries for at in entry.positions})


def _size(entry: tuple[bytes, bytes] | _Entry) -> int:
    return len(entry[0]) + len(entry[1])


def _pop(batches: deque[Item]) -> Item | None:
    try:
        return batches.popleft()
    except IndexError:
        return None
