# Counts a visit under a lock, and sees the change in a watch. See other-languages.md.
#
#   pip install grpcio grpcio-tools
#   python -m grpc_tools.protoc -I proto --python_out=. --grpc_python_out=. proto/cairn/v1/*.proto
#   python example.py localhost:7400
#
# With TLS and a token:
#
#   CAIRN_CLIENT_TLS_CA=ca.crt CAIRN_CLIENT_TOKEN_FILE=my.token python example.py localhost:7400
import contextlib
import os
import sys
import threading
import time
import uuid
from pathlib import Path

import grpc
from cairn.v1 import feed_pb2, feed_pb2_grpc, kv_pb2, kv_pb2_grpc


def connect(address, options):
    authority, token_file = os.getenv("CAIRN_CLIENT_TLS_CA"), os.getenv("CAIRN_CLIENT_TOKEN_FILE")
    if not authority and not token_file:
        return grpc.insecure_channel(address, options)
    credentials = grpc.ssl_channel_credentials(Path(authority).read_bytes() if authority else None)
    if token_file:  # becomes the header "authorization: Bearer TOKEN"
        token = grpc.access_token_call_credentials(Path(token_file).read_text("utf-8-sig").strip())
        credentials = grpc.composite_channel_credentials(credentials, token)
    return grpc.secure_channel(address, credentials, options)


channel = connect(sys.argv[1], options=[
    ("grpc.max_reconnect_backoff_ms", 1000),
    ("grpc.keepalive_time_ms", 10000),
    ("grpc.keepalive_timeout_ms", 3000),
    ("grpc.max_receive_message_length", -1),  # the nodes have the limits
])
kv = kv_pb2_grpc.KvStub(channel)
feed = feed_pb2_grpc.ChangeFeedStub(channel)


def call(method, request):
    """Repeats a call only if the node says that it has done nothing."""
    deadline = time.monotonic() + 15
    while True:
        try:
            return method(request, timeout=deadline - time.monotonic())
        except grpc.RpcError as error:
            outcome = dict(error.trailing_metadata() or ()).get("cairn-outcome")
            if error.code() != grpc.StatusCode.UNAVAILABLE or outcome != "NOT_APPLIED":
                raise
        time.sleep(0.1)


@contextlib.contextmanager
def lock(key):
    """Yields a check for transactions, and the fencing token."""
    owner = f"example {uuid.uuid4()}".encode()
    held = kv_pb2.Condition(value=owner)
    released = threading.Event()

    def put(condition):
        return call(kv.Put, kv_pb2.PutRequest(key=key, value=owner, ttl_millis=30000, condition=condition))

    def renew():
        while not released.wait(10):
            with contextlib.suppress(grpc.RpcError):
                put(held)

    while (taken := put(kv_pb2.Condition(absent=True))).not_met:
        print(taken.found.data.decode(errors="replace"), "has the lock", file=sys.stderr)
        time.sleep(0.2)
    threading.Thread(target=renew, daemon=True).start()
    try:
        yield kv_pb2.TxnCheck(key=key, condition=held), taken.version
    finally:
        released.set()
        call(kv.Delete, kv_pb2.DeleteRequest(key=key, condition=held))


def watch(prefix):
    """Yields messages. The first comes when the watch has begun."""
    request = feed_pb2.WatchRequest(ranges=[kv_pb2.KeyRange(prefix=prefix)])
    passing = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.CANCELLED)
    while True:
        try:
            for message in feed.Watch(request):
                yield message
                request.cursor = message.cursor
        except grpc.RpcError as error:
            reason = dict(error.trailing_metadata() or ()).get("cairn-reason")
            if error.code() not in passing and reason != "OVERLOADED":
                raise
            print("the watch tries again:", error.details(), file=sys.stderr)
        time.sleep(0.1)


with channel, contextlib.closing(watch(b"visits/")) as messages:
    next(messages)
    with lock(b"locks/visits") as (held, token):
        count = kv_pb2.TxnWrite(increment=kv_pb2.TxnIncrement(key=b"visits/home", delta=1))
        if call(kv.Txn, kv_pb2.TxnRequest(checks=[held], writes=[count])).not_met:
            sys.exit("the lock was lost")
    for change in next(message.changes for message in messages if message.changes):
        print(change.key.decode(), "=", change.value.data.decode())
