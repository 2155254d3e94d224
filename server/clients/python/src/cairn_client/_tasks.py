"""The runtime of the asyncio client."""

import asyncio
import contextlib
import math
from collections import deque
from collections.abc import Callable
from typing import Any, Generic, cast

import grpc

from ._runtime import JOIN_SECONDS, Item, Metadata, Requests, Work

_GRACE_SECONDS = 1.0


class Mailbox(Generic[Item]):
    def __init__(self) -> None:
        self._items: deque[Item] = deque()
        self._reader: asyncio.Future[None] | None = None

    def put(self, item: Item) -> None:
        self._items.append(item)
        if self._reader:
            _wake(self._reader)

    async def get(self, timeout: float) -> Item | None:
        if not self._items:
            loop = asyncio.get_running_loop()
            reader = self._reader = loop.create_future()
            timer = None if timeout == math.inf else loop.call_later(timeout, _wake, reader)
            try:
                await reader
            finally:
                if timer:
                    timer.cancel()
        return self._items.popleft() if self._items else None


def _wake(reader: asyncio.Future[None]) -> None:
    if not reader.done() and not reader.get_loop().is_closed():
        reader.set_result(None)


class Messages:
    def __init__(self, call: Any) -> None:
        self._call = call
        self._messages = aiter(call)
        self._is_cancelled = False
        self._loop = asyncio.get_running_loop()

    async def next(self) -> bytes | None:
        try:
            return await anext(self._messages, None)
        except asyncio.CancelledError:
            if self._is_cancelled:  # gRPC reports a cancelled call like a cancelled task
                raise ValueError("The stream was closed.") from None
            raise

    def cancel(self) -> None:
        self._is_cancelled = True
        with contextlib.suppress(RuntimeError):  # the loop is closed
            self._call.cancel()

    def abandon(self) -> None:
        _schedule(self._loop, self.cancel)


class _Sent:
    def __init__(self, requests: Requests) -> None:
        self._requests = requests

    def __aiter__(self) -> "_Sent":
        return self

    async def __anext__(self) -> bytes:
        if (request := await self._requests()) is None:
            raise StopAsyncIteration
        return request


def _schedule(loop: asyncio.AbstractEventLoop, action: Callable[[], object]) -> None:
    with contextlib.suppress(RuntimeError):  # the loop is closed
        loop.call_soon_threadsafe(action)


class Channel:
    def __init__(self, target: str, tls: Any, options: Any) -> None:
        self._callers: set[Mailbox[bool]] = set()
        if tls is None:
            self._channel = grpc.aio.insecure_channel(target, options)
        else:
            self._channel = grpc.aio.secure_channel(target, tls, options)

    async def call(self, path: str, data: bytes, timeout: float, metadata: Metadata) -> bytes:
        """Awaits the call only once it is done, or its cancellation would seem the caller's.

        gRPC runs the call in a task, which the program may cancel too. If that task has not started
        yet, the call never ends, not even at its deadline.
        """
        call = self._open().unary_unary(path)(data, timeout=timeout, metadata=metadata)
        ended: Mailbox[bool] = Mailbox()
        call.add_done_callback(lambda _: ended.put(True))
        self._callers.add(ended)
        try:
            if await ended.get(timeout + _GRACE_SECONDS):
                with contextlib.suppress(asyncio.CancelledError):
                    answer: bytes = await call
                    return answer
            raise ValueError("The call was cancelled, or its channel was closed.")
        finally:
            self._callers.discard(ended)
            call.cancel()

    def stream(self, path: str, data: bytes, timeout: float | None, metadata: Metadata) -> Messages:
        return Messages(self._open().unary_stream(path)(data, timeout=timeout, metadata=metadata))

    def duplex(self, path: str, requests: Requests, metadata: Metadata) -> Messages:
        return Messages(self._open().stream_stream(path)(_Sent(requests), metadata=metadata))

    def _open(self) -> Any:
        if self._channel is None:
            raise ValueError("The channel was closed.")
        return self._channel

    async def close(self) -> None:
        channel, self._channel = self._channel, None  # gRPC runs while the object exists
        for caller in self._callers:
            caller.put(False)
        await channel.close()


class Tasks:
    prefers_streams = True

    def __init__(self) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None
        self._tasks: set[asyncio.Task[None]] = set()

    def enter(self) -> object:
        loop = asyncio.get_running_loop()
        if loop is not self._loop:
            if self._tasks and self._loop and not self._loop.is_closed():
                raise RuntimeError("The client is in use in another event loop.")
            stranded, self._tasks, self._loop = self._tasks, set(), loop
            for task in stranded:  # their ends close the connections of the old loop
                with contextlib.suppress(RuntimeError):
                    cast(Work, task.get_coro()).close()
        return loop

    def channel(self, target: str, tls: Any, options: Any) -> Channel:
        return Channel(target, tls, options)

    def mailbox(self) -> Mailbox[Any]:
        return Mailbox()

    def spawn(self, name: str, work: Work) -> Callable[[], object]:
        return self._start(name, work).cancel

    async def finish(self, work: Work) -> None:
        await asyncio.shield(self._start("cleanup", work))

    def _start(self, name: str, work: Work) -> asyncio.Task[None]:
        try:
            self.enter()
        except RuntimeError:
            work.close()
            raise
        task = asyncio.create_task(work, name=f"cairn-{name}")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def from_finalizer(self, action: Callable[[], object]) -> None:
        if self._loop:
            _schedule(self._loop, action)

    async def join(self) -> None:
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=JOIN_SECONDS)
