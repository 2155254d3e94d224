"""Offers a node on a slow disk three times what it can do, from each installation in turn.

    capacity.py CAIRN FOLDER=INTERPRETER... [get | put]

Each call has 1 s, and at least 0.7 of the capacity must succeed within that time. It does for
Python and Node.js what `server/fault-tests/run overload` does for Java, at rates that they can
offer. Needs cc, and a quiet machine.
"""

import contextlib
import mmap
import os
import struct
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import randrange

import cairn_client

import nodes
from programs import Installation, Program

LEAST_SHARE = 0.7
SECONDS = 12
KEYS = 16_000
VALUE_BYTES = 4096
# A small cache and small records, so that the disk is the limit and not the processors.
SMALL = [
    "--storage.block-cache=8MiB",
    "--storage.write-memory=16MiB",
    "--storage.write-buffer=8MiB",
    "--limits.max-key=1KiB",
]
USUAL = ["--limits.max-value=8KiB", "--log.max-record=32KiB"]
# The blocking client needs a thread for each call. With thousands of them, gRPC for Python takes
# two whole processors, so this client gets a node of a seventh of the capacity.
FOR_THREADS = ["--limits.max-value=4KiB", "--log.max-record=8KiB", "--storage.read-threads=1"]
# The delays of fsyncs and of reads in ms, and the number of calls that keeps the disk busy.
LOADS = {"get": (0, 10, 32), "put": (100, 0, 128)}
DELAYS_AT, ROOT_AT = 40, 80  # in the library's struct; see FaultyDisk.java


def slow_disk(work, data):
    """Puts the nodes' folder on the disk of faulty-disk.c, and returns the disk's settings."""
    source = next(Path(__file__).parents[2].glob("fault-tests/src/**/faulty-disk.c"))
    library, control = work / "faulty-disk.so", work / "disk"
    subprocess.run(["cc", "-shared", "-fPIC", "-w", "-o", library, source, "-ldl"], check=True)
    control.write_bytes((bytes(ROOT_AT) + os.fsencode(data)).ljust(4096, b"\0"))
    nodes.JAVA |= {"LD_PRELOAD": str(library), "CAIRN_FAULTY_DISK": str(control)}
    with control.open("r+b") as file:
        return mmap.mmap(file.fileno(), 0)


def capacity(store, kind, threads):
    until, value = time.monotonic() + SECONDS / 2, os.urandom(VALUE_BYTES)
    call = store.binary.get if kind == "get" else lambda key: store.put(key, value)

    def repeat(_):
        count = 0
        while call(str(randrange(KEYS))) and time.monotonic() < until:
            count += 1
        return count

    with ThreadPoolExecutor(threads) as pool:
        return sum(pool.map(repeat, range(threads))) / (SECONDS / 2)


def holds(installation, node, kind, most):
    arguments = [kind, *map(str, (round(3 * most), SECONDS, KEYS, VALUE_BYTES))]
    with Program(installation, "offer", arguments, {"CAIRN_ENDPOINTS": node.address}) as program:
        by_second = [int(word) for word in program.line().split()]
    settled = by_second[SECONDS // 3 : SECONDS - 1]  # in the first seconds, the queues only fill
    share = sum(settled) / len(settled) / most
    print(
        f"{kind}s, {program.name}: capacity {most:.0f} a second,",
        f"under overload {share:.2f} of it; by second {by_second}",
        flush=True,
    )
    assert share < 1.5, "the capacity was measured on a busy machine"
    return share >= LEAST_SHARE


def all_hold(cairn, flags, installations, kinds):
    passed = True
    with contextlib.ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory())).resolve()
        node = nodes.Node(cairn, work / "node", *SMALL, *flags)
        disk = slow_disk(work, node.folder / "data")
        stack.callback(node.kill)
        node.start()
        node.wait()
        store = stack.enter_context(cairn_client.connect(node.address, timeout=120))
        for kind in kinds:
            sync_millis, read_millis, threads = LOADS[kind]
            if kind == "get":
                struct.pack_into("qq", disk, DELAYS_AT, 0, 0)
                entries = ((str(key), os.urandom(VALUE_BYTES)) for key in range(KEYS))
                store.put_all(entries, level="eventual")  # a transaction would not fit a record
            struct.pack_into("qq", disk, DELAYS_AT, sync_millis, read_millis)
            most = max(capacity(store, kind, threads) for _ in range(2))  # the first warms up
            for installation in installations:
                passed &= holds(installation, node, kind, most)
    return passed


def main():
    cairn, *words = sys.argv[1:]
    kinds = [word for word in words if "=" not in word] or LOADS
    passed = True
    for flags, has_threads in (USUAL, False), (FOR_THREADS, True):
        installations = [
            Installation(Path(folder), interpreter)
            for folder, interpreter in (word.split("=") for word in words if "=" in word)
            if Path(folder).name.startswith("python") == has_threads
        ]
        if installations:
            passed &= all_hold(cairn, flags, installations, kinds)
    sys.exit(0 if passed else 1)


if __name__ == "__main__":
    main()
