"""Starts calls at a fixed rate, and prints how many succeeded in time in each second."""

import asyncio
import contextlib
import multiprocessing
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from random import randrange

import cairn_client
from interfaces import IS_ASYNCIO

TIMEOUT = 1
PROCESSES = 16  # as in a web server. In one, thousands of threads would only wait for the GIL.
START_SECONDS = 2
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


def schedule(first=0, step=1):
    for number in range(first, rate * seconds, step):
        yield number / rate, began + number / rate - time.monotonic()


def with_threads(process):
    """Each thread has two timeouts for a call, so a slow call delays no other."""

    def offer(first):
        for due, pause in schedule(first, threads):
            time.sleep(max(0, pause))
            with counted(due):
                call(store)

    threads = 2 * TIMEOUT * rate
    firsts = range(process, threads, PROCESSES)
    with cairn_client.connect(timeout=TIMEOUT) as store, ThreadPoolExecutor(len(firsts)) as pool:
        list(pool.map(offer, firsts))
    return by_second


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


tasks, began = set(), time.monotonic() + START_SECONDS
if IS_ASYNCIO:
    asyncio.run(with_tasks())
else:
    with multiprocessing.get_context("fork").Pool(PROCESSES, maxtasksperchild=1) as processes:
        by_second = map(sum, zip(*processes.map(with_threads, range(PROCESSES), 1), strict=True))
print(*by_second)
