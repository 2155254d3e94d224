"""Compares the client's rate with that of a generated stub, each called by 64 threads."""

import os
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import cairn_client
import grpc
from cairn.v1 import kv_pb2, kv_pb2_grpc

store = cairn_client.connect()
stub = kv_pb2_grpc.KvStub(grpc.insecure_channel(os.environ["CAIRN_ENDPOINTS"]))
VALUE = bytes(100)


def rate(call):
    began = time.monotonic()

    def loop(number):
        count = 0
        while time.monotonic() < began + 0.5:
            call(b"rate/%d" % number)
            count += 1
        return count

    with ThreadPoolExecutor(64) as pool:
        return sum(pool.map(loop, range(64))) / (time.monotonic() - began)


def compare(name, client, bare):
    rounds = [(rate(client), rate(bare)) for _ in range(10)][3:]
    ours, theirs = map(statistics.median, zip(*rounds, strict=True))
    ratio = statistics.median(a / b for a, b in rounds)
    print(f"{name}: client {ours:.0f}/s, stub {theirs:.0f}/s, ratio {ratio:.2f}")


compare(
    "put",
    lambda key: store.put(key, VALUE),
    lambda key: stub.Put(kv_pb2.PutRequest(key=key, value=VALUE)),
)
compare("get", store.get, lambda key: stub.Get(kv_pb2.GetRequest(key=key)))
