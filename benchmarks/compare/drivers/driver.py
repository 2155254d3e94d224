"""Times Cairn's client or redis-py for `run interfaces`.

    driver.py cairn|valkey ''|tls=CA_FILE ENDPOINTS DATA_FOLDER threads|asyncio

The harness' Client.java defines the commands, and its Target.java the features.
"""

import asyncio
import platform
import random
import sys
import time
import traceback
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import AsyncExitStack
from functools import cache
from importlib.metadata import version
from pathlib import Path
from typing import cast

import cairn_client
import redis
import redis.asyncio
from cairn_client import aio

Entry = tuple[bytes, bytes]

# Makes one call for the lane with this number. Returns its result, which is awaitable with asyncio,
# and the right result. TRUTHY stands for any result that is true.
Call = Callable[[int], tuple[object, object]]
TRUTHY = object()

product, variant, endpoints, folder, style = sys.argv[1:]
authority = variant.removeprefix("tls=") or None
is_async = style == "asyncio"
opened = AsyncExitStack()


@cache
def read(dataset: str) -> list[Entry]:
    count, value_bytes = map(int, dataset.split(",")[:2])
    file = Path(folder, dataset).read_bytes()
    size = len(file) // count
    rows = (file[i * size : (i + 1) * size] for i in range(count))
    return [(row[:-value_bytes], row[-value_bytes:]) for row in rows]


def single(entries: list[Entry], call: Callable[[bytes, bytes], tuple[object, object]]) -> Call:
    return lambda _: call(*random.choice(entries))


def several(entries: list[Entry], count: int, call: Callable[[dict[bytes, bytes]], object]) -> Call:
    """The call gets so many random entries, and must return their values."""

    def with_sample(_: int) -> tuple[object, object]:
        chosen = dict(random.sample(entries, count))
        return call(chosen), list(chosen.values())

    return with_sample


class Cairn:
    def __init__(self) -> None:
        self.version = f"Python {platform.python_version()}, grpcio {version('grpcio')}"
        self.store = self.connect()
        self.competitors: list[cairn_client.Client[bytes] | aio.Client[bytes]] = []
        self.last_token = 0

    def connect(self) -> cairn_client.Client[bytes] | aio.Client[bytes]:
        return (aio.connect if is_async else cairn_client.connect)(
            endpoints, tls_ca=authority
        ).binary

    async def open(self, feature: str, lanes: int, entries: list[Entry]) -> Call:
        store = self.store
        match feature:
            case "get":
                return single(entries, lambda key, value: (store.get(key), value))
            case "put":
                return single(entries, lambda key, value: (store.put(key, value), TRUTHY))
            case "multi-get":
                return several(entries, 100, store.multi_get)
            case "put-all":
                return lambda _: (store.put_all(entries), None)
            case "increment":
                return single(entries, lambda key, _: (store.increment(b"z" + key), TRUTHY))
            case "bounded-increment" if isinstance(store, cairn_client.Client):
                return single(
                    entries,
                    lambda key, _: (store.try_increment(b"z" + key, max=10**9).applied, True),
                )
            case "page" | "scan":
                return lambda _: self.scan(entries, 10 if feature == "page" else 1000)
            case "transact":
                return several(entries, 2, self.transact)
            case "lock":
                self.competitors += [self.connect() for _ in range(len(self.competitors), lanes)]
                return lambda lane: (self.lock(self.competitors[lane]), True)
            case "watch":
                put = await self.watched_put()
                return single(entries, lambda _, value: (put(value), value))
        raise ValueError(f"there is no feature {feature}")

    def scan(self, entries: list[Entry], limit: int) -> tuple[object, object]:
        first = random.randrange(len(entries) - limit + 1)
        expected = entries[first : first + limit]
        found = self.store.scan(start=expected[0][0], limit=limit)
        if not isinstance(found, aio.Scan):
            return [(row.key, row.value) for row in found], expected

        async def collect() -> list[Entry]:
            return [(row.key, row.value) async for row in found]

        return collect(), expected

    def transact(self, two: dict[bytes, bytes]) -> object:
        def blocking(tx: cairn_client.Transaction[bytes]) -> object:
            found = tx.multi_get(two)
            for key, value in two.items():
                tx.put(key, value)
            return found

        async def awaiting(tx: aio.Transaction[bytes]) -> list[bytes | None]:
            found = await tx.multi_get(two)
            for key, value in two.items():
                tx.put(key, value)
            return found

        if isinstance(self.store, aio.Client):
            found: Awaitable[list[bytes | None]] = self.store.transact(awaiting)
            return found
        return self.store.transact(blocking)

    def lock(self, client: cairn_client.Client[bytes] | aio.Client[bytes]) -> object:
        def is_in_order(token: int) -> bool:
            before, self.last_token = self.last_token, token
            return token > before

        if not isinstance(client, aio.Client):
            with client.lock("locks/python") as lock:
                return is_in_order(lock.token)

        async def awaiting() -> bool:
            async with client.lock("locks/python") as lock:
                return is_in_order(lock.token)

        return awaiting()

    async def watched_put(self) -> Callable[[bytes], object]:
        """Returns a put that returns the value which a watch reports."""
        store = self.store
        if isinstance(store, aio.Client):
            changes = await opened.enter_async_context(store.watch("watched"))

            async def awaiting(value: bytes) -> object:
                await store.put("watched", value)
                return (await anext(changes)).value

            return awaiting
        watch = opened.enter_context(store.watch("watched"))
        return lambda value: store.put("watched", value) and next(watch).value


class Valkey:
    """redis-py with hiredis, which is what valkey-py was forked from."""

    def __init__(self) -> None:
        self.version = f"redis-py {version('redis')}, hiredis {version('hiredis')}"
        host, port = endpoints.split(",")[0].split(":")
        self.store = (redis.asyncio.Redis if is_async else redis.Redis)(
            host=host, port=int(port), ssl=bool(authority), ssl_ca_certs=authority
        )

    async def open(self, feature: str, lanes: int, entries: list[Entry]) -> Call:
        store = self.store
        match feature:
            case "get":
                return single(entries, lambda key, value: (store.get(key), value))
            case "put":
                return single(entries, lambda key, value: (store.set(key, value), True))
            case "multi-get":
                return several(entries, 100, lambda chosen: store.mget(list(chosen)))
            case "put-all":
                return lambda _: self.put_all(entries)
            case "transact":
                return several(entries, 2, self.transact)
        raise ValueError(f"there is no feature {feature}")

    def put_all(self, entries: list[Entry]) -> tuple[object, object]:
        pipeline = self.store.pipeline(transaction=False)
        firsts = range(0, len(entries), 1000)
        for first in firsts:
            pipeline.mset(dict(entries[first : first + 1000]))
        return pipeline.execute(), [True] * len(firsts)

    def transact(self, two: dict[bytes, bytes]) -> object:
        def blocking(pipeline: redis.client.Pipeline) -> object:
            found = pipeline.mget(list(two))
            pipeline.multi()
            pipeline.mset(two)
            return found

        async def awaiting(pipeline: redis.asyncio.client.Pipeline) -> object:
            found = await pipeline.mget(list(two))
            pipeline.multi()
            pipeline.mset(two)
            return found

        work = awaiting if is_async else blocking
        return self.store.transaction(work, *two, value_from_callable=True)


class Window:
    """Repeats a call in lanes, at least once in each. A lane ends at its first failure."""

    def __init__(self, call: Call, seconds: float) -> None:
        self.call = call
        self.latencies: list[float] = []
        self.began = time.perf_counter()
        self.end = self.began + seconds

    def on_result(self, result: object, expected: object, began: float) -> bool:
        """Returns whether the window is still open."""
        if not (result if expected is TRUTHY else result == expected):
            raise ValueError("a call has a wrong result")
        now = time.perf_counter()
        self.latencies.append(now - began)
        return now < self.end

    def block(self, lane: int) -> None:
        while True:
            began = time.perf_counter()
            if not self.on_result(*self.call(lane), began):
                return

    async def await_calls(self, lane: int) -> None:
        while True:
            began = time.perf_counter()
            result, expected = self.call(lane)
            if not self.on_result(await cast(Awaitable[object], result), expected, began):
                return

    async def measure(self, lanes: int, pool: ThreadPoolExecutor) -> str:
        loop = asyncio.get_running_loop()
        running = (
            self.await_calls(lane) if is_async else loop.run_in_executor(pool, self.block, lane)
            for lane in range(lanes)
        )
        failures = [each for each in await asyncio.gather(*running, return_exceptions=True) if each]
        seconds = time.perf_counter() - self.began
        if failures:
            traceback.print_exception(failures[0])
        ordered = sorted(self.latencies) or [0]
        micros = [1e6 * ordered[int(share * len(ordered))] for share in (0.5, 0.99, 0.999)]
        return " ".join(map(str, [len(self.latencies), seconds, *micros, len(failures)]))


async def main() -> None:
    store = Cairn() if product == "cairn" else Valkey()
    pool = ThreadPoolExecutor(max_workers=1000)
    while line := await asyncio.to_thread(sys.stdin.readline):
        answer = "done"
        match line.split():
            case ["ready", _]:
                pass  # the Java driver has filled the store
            case ["version"]:
                answer = store.version
            case ["open", feature, in_flight, dataset]:
                lanes = int(in_flight)
                call = await store.open(feature, lanes, read(dataset))
            case ["time", millis]:
                answer = await Window(call, int(millis) / 1000).measure(lanes, pool)
            case ["close"]:
                await opened.aclose()
            case _:
                raise ValueError(f"unknown command: {line}")
        print("@", answer, flush=True)


if __name__ == "__main__":
    asyncio.run(main())
