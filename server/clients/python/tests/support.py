"""What the scenarios share."""

import contextlib
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import cairn_client
import interfaces

PATIENCE = 100
P = os.environ["PREFIX"]  # a new shard starts at P + "m"
ENDPOINTS = os.environ["CAIRN_ENDPOINTS"].split(",")
FILES = os.environ["CREDENTIALS"]
OPS = {"tls_certificate": FILES + "ops.crt", "tls_key": FILES + "ops.key"}


def connect(endpoints=None, **options):
    return interfaces.connect(endpoints, **{"timeout": PATIENCE} | options)


def secured(**options):
    return connect(os.environ["SECURED_NODE"], **{"tls_ca": FILES + "node.crt"} | options)


def ask(action):
    return input(action + "\n")


def fails(expected, call, outcome="NOT_APPLIED"):
    """`expected` is a type of exception, or reasons separated by spaces."""
    try:
        call()
    except cairn_client.CairnError as error:
        assert error.reason in str(expected).split() and error.outcome == outcome
        return error
    except Exception as error:
        assert type(error) is expected
    else:
        raise AssertionError(f"no {expected}")


def until(condition):
    while not condition():  # run.py limits the time
        time.sleep(0.02)


def repeated(call):
    """For the two calls that a change of leader may fail."""
    for _ in range(5):
        with contextlib.suppress(cairn_client.CairnError):
            return call()
    return call()


def parallel(count, work):
    with ThreadPoolExecutor(min(count, 64)) as pool:
        return list(pool.map(work, range(count)))


def names(keys):
    return "".join(key.removeprefix(P) for key in keys)


def count_through(store, *faults):
    """Increments in 16 threads during the faults. Counters and a watch must show each once."""
    keys = [f"counters/{number}/{P}" for number in range(4)]
    confirmed = []
    stop = threading.Event()

    def count(number):
        while not stop.is_set():
            if number == 0:
                store.transact(lambda tx: [tx.increment(key) for key in keys])
                confirmed.extend(keys)
            elif number == 1:
                assert store.try_increment(keys[1], min=0)
                assert not store.try_increment(keys[1], max=0)
                confirmed.append(keys[1])
                assert keys[1] in store.keys("counters/", limit=1000)
            else:
                store.increment(keys[number % 4])
                confirmed.append(keys[number % 4])

    def await_progress():
        goal = len(confirmed) + 100
        until(lambda: len(confirmed) > goal or any(each.done() for each in workers))

    def follow():
        seen = dict.fromkeys(keys, 0)
        ended = 0
        for change in (each for each in watch if each.key in seen):
            if change.type == "put":
                seen[change.key] += 1
                assert change.value == str(seen[change.key]), change
            elif (ended := ended + 1) == len(keys):
                break
        return list(seen.values())

    with ThreadPoolExecutor(17) as pool, store.watch("counters/") as watch:
        watched = pool.submit(follow)
        workers = [pool.submit(count, number) for number in range(16)]
        with contextlib.ExitStack() as stack:
            stack.callback(stop.set)
            for fault in faults:
                await_progress()
                ask(fault)
            await_progress()
        for worker in workers:
            worker.result()
        expected = [confirmed.count(key) for key in keys]
        assert [int(store.get(key, level="session")) for key in keys] == expected
        for key in keys:
            store.delete(key)
        assert watched.result() == expected
