"""Starts calls at a fixed rate, and prints how many succeeded in time in each second."""

import asyncio
import contextlib
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from random import randrange

import cairn_client
from interfaces import IS_ASYNCIO

TIMEOUT = 1
rate, seconds, keys, value_bytes = map(int, sys.argv[2:])
value = os.urandom(value_bytes)
by_second = [0] * seconds


def call(store):
    key = str(randrange(keys))
    return store.binary.get(key) if sys.argv[1] == "get" else store.put(key, value)


@contextlib.contextmanager
def counted(due):
    with contextlib.suppress(cairn_client.CairnError):
        yield
        now = time.monotonic() - began
        if now < min(due + TIMEOUT, seconds):
            by_second[int(now)] += 1


def schedule():
    for number in range(rate * seconds):
        yield number / rate, began + number / rate - time.monotonic()


def with_threads():
    def one(due):
        with counted(due):
            call(store)

    with cairn_client.connect(timeout=TIMEOUT) as store, ThreadPoolExecutor(rate) as pool:
        for due, pause in schedule():
            if pause > 0:
                time.sleep(pause)
            pool.submit(one, due)
        pool.shutdown(cancel_futures=True)


async def with_tasks():
    async def one(due):
        with counted(due):
            await call(store)

    async with cairn_client.aio.connect(timeout=TIMEOUT) as store:
        for due, pause in schedule():
            if pause > 0:
                await asyncio.sleep(pause)
            tasks.add(task := asyncio.create_task(one(due)))
            task.add_done_callback(tasks.discard)


tasks, began = set(), time.monotonic()
asyncio.run(with_tasks()) if IS_ASYNCIO else with_threads()
print(*by_second)
