"""Compares the client's rate with that of a generated stub, each called by 64 threads.

Also compares 64 tasks with those threads, and one multi_get with single gets.
"""

import asyncio
import os
import statistics
import time
import timeit
from concurrent.futures import ThreadPoolExecutor

import cairn_client.aio
import grpc
from cairn.v1 import kv_pb2, kv_pb2_grpc

store = cairn_client.connect()
stub = kv_pb2_grpc.KvStub(grpc.insecure_channel(os.environ["CAIRN_ENDPOINTS"]))
tasks_store = cairn_client.aio.connect()
loop = asyncio.new_event_loop()
VALUE = bytes(100)


def in_threads(call):
    began = time.monotonic()

    def repeat(number):
        count = 0
        while time.monotonic() < began + 0.5:
            call(b"rate/%d" % number)
            count += 1
        return count

    with ThreadPoolExecutor(64) as pool:
        return sum(pool.map(repeat, range(64))) / (time.monotonic() - began)


async def in_tasks(call):
    began = time.monotonic()

    async def repeat(number):
        count = 0
        while time.monotonic() < began + 0.5:
            await call(b"rate/%d" % number)
            count += 1
        return count

    return sum(await asyncio.gather(*map(repeat, range(64)))) / (time.monotonic() - began)


def compare(name, client, bare):
    rounds = [
        (
            in_threads(lambda key: client(store, key)),
            in_threads(bare),
            loop.run_until_complete(in_tasks(lambda key: client(tasks_store, key))),
        )
        for _ in range(10)
    ][3:]
    ours, theirs, tasks = map(statistics.median, zip(*rounds, strict=True))
    ratio = statistics.median(a / b for a, b, _ in rounds)
    print(f"{name}: client {ours:.0f}/s, stub {theirs:.0f}/s, ratio {ratio:.2f}")
    ratio = statistics.median(c / a for a, _, c in rounds)
    print(f"{name}: tasks {tasks:.0f}/s, ratio to threads {ratio:.2f}")


def millis(call):
    return statistics.median(timeit.repeat(call, repeat=7, number=1)) * 1000


compare(
    "put",
    lambda client, key: client.put(key, VALUE),
    lambda key: stub.Put(kv_pb2.PutRequest(key=key, value=VALUE)),
)
compare(
    "get", lambda client, key: client.get(key), lambda key: stub.Get(kv_pb2.GetRequest(key=key))
)
loop.run_until_complete(tasks_store.close())

many = {b"many/%d" % number: VALUE for number in range(200)}
for name, call in {
    "put": lambda: [store.put(*entry) for entry in many.items()],
    "put_all": lambda: store.put_all(many),
    "get": lambda: [store.get(key) for key in many],
    "multi_get": lambda: store.multi_get(many),
}.items():
    print(f"200 keys with {name}: {millis(call):.1f} ms")
