"""Gives the tests the blocking client, or the asyncio client behind the blocking interface.

The name of the installation's folder decides, so the same tests run with both.
"""

import asyncio
import functools
import inspect
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cairn_client

IS_ASYNCIO = Path(__file__).parent.name.startswith("asyncio")
if IS_ASYNCIO:
    from cairn_client import aio

_locks = []  # the asyncio client would release those that a test drops
_starting = threading.Lock()


def connect(*arguments, **options):
    if IS_ASYNCIO:
        return _Client(aio.connect(*arguments, **options))
    return cairn_client.connect(*arguments, **options)


@functools.cache
def _loop():
    loop = asyncio.new_event_loop()
    loop.set_default_executor(ThreadPoolExecutor(64))
    loop.set_exception_handler(_on_error)
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def _on_error(loop, context):
    # gRPC has one event queue for all loops. While a test runs a second loop, this one may wake up
    # and find nothing, or find the end of a cancelled call whose loop is closed.
    error = context.get("exception")
    is_foreign = isinstance(error, BlockingIOError) or str(error) == "Event loop is closed"
    if not (is_foreign and "PollerCompletionQueue" in context["message"]):
        print(context, flush=True)
        os._exit(1)


def _call(function, *arguments, **options):
    async def call():
        result = function(*arguments, **options)
        return _wrap(await result if inspect.isawaitable(result) else result)

    with _starting:
        loop = _loop()
    return asyncio.run_coroutine_threadsafe(call(), loop).result()


def _wrap(value):
    if isinstance(value, aio.Lock):
        _locks.append(value)
    if isinstance(value, aio.Client):
        return _Client(value)
    if isinstance(value, aio.Scan | aio.Watch):
        return _Iterator(value)
    is_active = isinstance(value, aio.Lock | aio.Transaction | asyncio.Event)
    return _Blocking(value) if is_active else value


class _Blocking:
    def __init__(self, inner):
        self.inner = inner

    def __getattr__(self, name):
        value = getattr(self.inner, name)
        return functools.partial(_call, value) if callable(value) else _wrap(value)

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        _call(self.inner.__aexit__, *exception)


class _Iterator(_Blocking):
    def __iter__(self):
        return self

    def __next__(self):
        try:
            return _call(anext, self.inner)
        except StopAsyncIteration:
            raise StopIteration from None


class _Client(_Blocking):
    def transact(self, work, lock=None, **options):
        def in_thread(tx):
            return asyncio.to_thread(work, _wrap(tx))

        return _call(self.inner.transact, in_thread, lock=lock and lock.inner, **options)
