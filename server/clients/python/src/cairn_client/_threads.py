"""The runtime of the blocking client: threads, or gevent's greenlets in their place."""

import atexit
import gc
import math
import os
import queue
import sys
import threading
from collections.abc import Callable, Coroutine
from time import monotonic
from typing import Any, Generic, NoReturn

import grpc
import grpc.experimental.gevent

from ._runtime import JOIN_SECONDS, Item, Metadata, Requests, Work

_SPARE_GEVENT_THREADS = 10


def run(work: Coroutine[Any, Any, Item]) -> Item:
    """Runs a coroutine that waits only through Threads."""
    try:
        work.send(None)
    except StopIteration as end:
        result: Item = end.value
        return result
    raise AssertionError("a blocking call has suspended")


class Mailbox(Generic[Item]):
    def __init__(self) -> None:
        self._items: queue.SimpleQueue[Item] = queue.SimpleQueue()  # safe in a finalizer

    def put(self, item: Item) -> None:
        self._items.put(item)

    async def get(self, timeout: float) -> Item | None:
        try:
            return self._items.get(timeout=None if timeout == math.inf else max(0, timeout))
        except queue.Empty:
            return None


class Messages:
    def __init__(self, call: Any) -> None:
        self._call = call

    async def next(self) -> bytes | None:
        return next(self._call, None)

    def cancel(self) -> None:
        if not sys.is_finalizing():  # a stopped daemon thread may hold the call's lock
            self._call.cancel()

    def abandon(self) -> None:
        pass  # cancelling takes a lock


class Channel:
    def __init__(self, target: str, tls: Any, options: Any) -> None:
        self._methods: dict[str, Any] = {}
        if tls is None:
            self._channel = grpc.insecure_channel(target, options)
        else:
            self._channel = grpc.secure_channel(target, tls, options)

    async def call(self, path: str, data: bytes, timeout: float, metadata: Metadata) -> bytes:
        method = self._methods.get(path)
        if method is None:
            method = self._methods[path] = self._channel.unary_unary(path)
        answer: bytes = method(data, timeout, metadata)
        return answer

    def stream(self, path: str, data: bytes, timeout: float | None, metadata: Metadata) -> Messages:
        return Messages(self._channel.unary_stream(path)(data, timeout, metadata))

    def duplex(self, path: str, requests: Requests, metadata: Metadata) -> Messages:
        sent = iter(lambda: run(requests()), None)
        return Messages(self._channel.stream_stream(path)(sent, None, metadata))

    async def close(self) -> None:
        self._channel.close()


class _ClosedChannel:
    def unary_unary(self, path: str) -> NoReturn:
        raise ValueError("The channel is closed.")

    unary_stream = stream_stream = unary_unary


class GeventChannel(Channel):
    """Makes gRPC wait in gevent's pool of native threads, where it would block all greenlets.

    gRPC's finalizers print tracebacks if they run after greenlets have ended. So a closed channel
    drops gRPC's objects, and garbage is collected before the interpreter shuts down.
    """

    _process: int | None = None
    _count = 0

    def __init__(self, target: str, tls: Any, options: Any) -> None:
        if GeventChannel._process != os.getpid():
            GeventChannel._process = os.getpid()
            grpc.experimental.gevent.init_gevent()
            atexit.register(gc.collect)
        GeventChannel._count += 1
        pool = sys.modules["gevent"].get_hub().threadpool
        pool.maxsize = max(pool.maxsize, GeventChannel._count + _SPARE_GEVENT_THREADS)
        super().__init__(target, tls, options)

    async def call(self, path: str, data: bytes, timeout: float, metadata: Metadata) -> bytes:
        """A blocking call would take a thread of the pool. All futures of a channel share one."""
        call = self._channel.unary_unary(path).future(data, timeout, metadata)
        try:
            answer: bytes = call.result()
            return answer
        finally:
            call.cancel()

    async def close(self) -> None:
        GeventChannel._count -= 1
        await super().close()
        self._channel = _ClosedChannel()


class Threads:
    prefers_streams = False  # each message would pass through two more threads

    def __init__(self) -> None:
        self._threads: set[threading.Thread] = set()

    def enter(self) -> None:
        pass

    def channel(self, target: str, tls: Any, options: Any) -> Channel:
        monkey = sys.modules.get("gevent.monkey")
        has_greenlets = monkey and monkey.is_module_patched("threading")
        return (GeventChannel if has_greenlets else Channel)(target, tls, options)

    def mailbox(self) -> Mailbox[Any]:
        return Mailbox()

    def spawn(self, name: str, work: Work) -> Callable[[], object]:
        threading.Thread(target=self._run, args=(work,), name=f"cairn-{name}", daemon=True).start()
        return lambda: None

    def _run(self, work: Work) -> None:
        self._threads.add(thread := threading.current_thread())
        try:
            run(work)
        finally:
            self._threads.discard(thread)

    async def finish(self, work: Work) -> None:
        await work

    def from_finalizer(self, action: Callable[[], object]) -> None:
        action()

    async def join(self) -> None:
        deadline = monotonic() + JOIN_SECONDS
        for thread in self._threads - {threading.current_thread()}:
            thread.join(max(0, deadline - monotonic()))
