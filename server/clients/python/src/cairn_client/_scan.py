"""Scans that resume after their last key."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import Any, Generic, TypeVar

from . import _forks as forks
from . import _wire as wire
from ._arguments import ONE_MOMENT, SESSION
from ._attempts import TRANSIENT, Attempts
from ._calls import Calls, Limit
from ._connection import Stream
from ._errors import CairnError
from ._range import Range
from ._runtime import Item

Chunk = TypeVar("Chunk", wire.ScanResponse, wire.KeysResponse)

_MAX_PAGE_ENTRIES = 1000


class Chunks(Generic[Chunk]):
    """The messages of a Scan or Keys call, whose requests have the same fields.

    A short scan asks for pages instead, which wait their turn like gets and need no stream.
    """

    def __init__(
        self,
        calls: Calls,
        response: type[Chunk],
        keys: Range,
        after: bytes,
        reverse: bool,
        count: int | None,
        level: int,
        limit: Limit,
    ) -> None:
        self._stream: Stream[Chunk] | None = None
        self._calls = calls
        self._response: type[Chunk] = response
        self._request = wire.ScanRequest(
            range=keys.to_wire(), after=after, reverse=reverse, limit=count, consistency=level
        )
        self._limit = limit
        self._attempts: Attempts | None = None
        self._is_time_new = False  # the last message had keys, so the timeout starts again
        self._has_keys = False
        self._keys = keys
        self._is_paged = level != ONE_MOMENT and count is not None and count <= _MAX_PAGE_ENTRIES
        self._has_ended = count == 0 or keys.is_empty()

    async def next(self) -> Chunk | wire.PageResponse | None:
        try:
            if self._is_paged and not self._has_ended and (page := await self._next_page()):
                return page
            return None if self._has_ended else await self._next()
        except Exception:
            self.close()
            raise
        except BaseException:  # cancelled; a later call resumes
            self._close_stream()
            self._is_time_new = True
            raise

    async def _next_page(self) -> wire.PageResponse | None:
        scan = self._request
        request = wire.PageRequest(
            range=scan.range,
            reverse=scan.reverse,
            limit=scan.limit,
            consistency=scan.consistency,
            after=scan.after,
            keys_only=self._response is wire.KeysResponse,
        )
        if scan.consistency == SESSION:
            request.seen.extend(self._calls.nodes.offsets.for_session(self._keys))
        page = await self._calls.page(request, self._limit())
        if page is None:
            self._is_paged = False
            return None
        self._on_chunk(page)
        if page.HasField("rest"):
            scan.range.CopyFrom(page.rest)
            scan.after = b""
        else:
            self.close()
        return page

    async def _next(self) -> Chunk | None:
        request, nodes = self._request, self._calls.nodes
        if self._attempts is None:
            self._attempts = Attempts(nodes, self._limit())
            if request.consistency == SESSION:
                request.seen.extend(nodes.offsets.for_session(self._keys))
        elif self._is_time_new:
            self._attempts.on_progress(self._limit())
        has_moment = request.consistency == ONE_MOMENT and self._has_keys
        if has_moment and self._stream is None:
            raise CairnError("MOMENT_LOST", "Scan again. The scan was interrupted.")
        while True:
            try:
                if self._stream is None:
                    connection = await self._attempts.connect(for_stream=True)
                    self._stream = connection.stream(request, self._response)
                if (chunk := await self._stream.read(self._attempts.timeout)) is None:
                    raise self._stream.timed_out()
            except EOFError:
                self.close()
                return None
            except CairnError as error:
                self._close_stream()
                if has_moment and error.reason in TRANSIENT:
                    raise CairnError("MOMENT_LOST", f"Scan again. {error.message}") from None
                self._attempts.on_failure(error)
                continue
            self._on_chunk(chunk)
            return chunk

    def _on_chunk(self, chunk: Chunk | wire.PageResponse) -> None:
        request = self._request
        if chunk.HasField("read"):
            self._calls.nodes.offsets.on_range(chunk.read, chunk.header)
        if isinstance(chunk, wire.KeysResponse):
            count, last = len(chunk.keys), chunk.keys[-1:]
        else:
            count, last = len(chunk.entries), [entry.key for entry in chunk.entries[-1:]]
        if count:
            if count == request.limit and request.consistency != ONE_MOMENT:
                self.close()
            self._has_keys = True
            request.after = last[0]
            request.limit = max(0, request.limit - count)
        self._is_time_new = count > 0

    def close(self) -> None:
        self._has_ended = True
        self._close_stream()

    def _close_stream(self) -> None:
        stream, self._stream = self._stream, None
        if stream and not forks.is_forked():
            stream.close()

    def __del__(self) -> None:
        if self._stream:
            self._stream.abandon()


def keys_of(chunk: wire.KeysResponse | wire.PageResponse) -> Iterable[bytes]:
    return chunk.keys if isinstance(chunk, wire.KeysResponse) else [e.key for e in chunk.entries]


class Scan(Generic[Item]):
    """An asynchronous iterator of entries or keys. Its stream ends when it is closed or dropped."""

    def __init__(self, chunks: Chunks[Any], convert: Callable[[Any], Iterator[Item]]) -> None:
        self._chunks = chunks
        self._convert = convert
        self._unread: Iterator[Item] = iter(())

    def __aiter__(self) -> Scan[Item]:
        return self

    async def __anext__(self) -> Item:
        while (item := next(self._unread, None)) is None:
            if not await self._fetch():
                raise StopAsyncIteration
        return item

    async def _fetch(self) -> bool:
        """Returns False at the end of the scan."""
        if (chunk := await self._chunks.next()) is not None:
            self._unread = self._convert(chunk)
        return chunk is not None

    async def aclose(self) -> None:
        self._unread = iter(())
        self._chunks.close()
