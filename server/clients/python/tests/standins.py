"""Stand-ins for nodes and a load balancer, whose faults a test controls exactly."""

import collections
import contextlib
import queue
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
from cairn_client import _wire as wire

HEADER = wire.ResponseHeader(cluster_id="test", shard=0, epoch=1, offset=1)


class Node(grpc.GenericRpcHandler):
    """One shard in a dictionary. Like a real node, it sends heartbeats while it is cut off."""

    def __init__(self, data, max_calls=0):
        self.data = data
        self.is_serving = True
        self.has_heartbeats = True
        self.hanging = set()  # the calls that get no answer, or "*"
        self.before = {}  # by call: runs first, with the request and the context
        self.calls = collections.defaultdict(list)  # by call: the contexts
        self._max_calls = max_calls
        self._mutex = threading.Lock()
        options = [("grpc.max_concurrent_streams", max_calls)] if max_calls else []
        self._server = grpc.server(ThreadPoolExecutor(200), [self], options=options)
        self.port = self._server.add_insecure_port("127.0.0.1:0")
        self.address = f"127.0.0.1:{self.port}"
        self._server.start()

    def close(self):
        self._server.stop(0).wait()

    def open_calls(self, *names):
        return sum(context.is_active() for name in names for context in self.calls[name])

    def service(self, details):
        name = details.method.rpartition("/")[2]

        def handle(data, context):
            self.calls[name].append(context)
            if self.hanging & {name, "*"}:
                _await_end(context)
            if name == "Check":
                yield b"\10\1" if self.is_serving else b"\10\2"
                return
            request = getattr(wire, f"{name}Request").FromString(data)
            self.before.get(name, lambda *_: None)(request, context)
            answer = getattr(self, f"on_{name}")(request, context)
            for message in [answer] if hasattr(answer, "SerializeToString") else answer:
                yield message.SerializeToString()

        return grpc.unary_stream_rpc_method_handler(handle)

    def _require_leader(self, context):
        if not self.is_serving:
            refuse(context, "NOT_LEADER")

    def _value(self, key):
        return wire.Value(data=self.data[key], version=1) if key in self.data else None

    def _holds(self, request):
        found, condition = self.data.get(request.key), request.condition
        if condition.absent:
            return found is None
        return not condition.value or condition.value == found

    def on_Describe(self, request, context):
        return wire.DescribeResponse(
            header=HEADER,
            shards=[wire.ShardDescription(shard=0, epoch=1)],
            capabilities=["SET_EXPIRY"],
            limits=wire.Limits(
                max_key_bytes=64,
                max_keys_per_request=10,
                max_message_bytes=1 << 20,
                max_calls_per_connection=self._max_calls,
            ),
        )

    def on_Get(self, request, context):
        return wire.GetResponse(header=HEADER, value=self._value(request.key))

    def on_MultiGet(self, request, context):
        values = [wire.OptionalValue(value=self._value(key)) for key in request.keys]
        return wire.MultiGetResponse(header=HEADER, values=values)

    def on_Exists(self, request, context):
        return wire.ExistsResponse(header=HEADER, exists=request.key in self.data)

    def on_Put(self, request, context):
        self._require_leader(context)
        with self._mutex:
            if holds := self._holds(request):
                self.data[request.key] = request.value
        return wire.PutResponse(header=HEADER, version=int(holds), not_met=not holds)

    def on_Delete(self, request, context):
        with self._mutex:
            if self._holds(request):
                self.data.pop(request.key, None)
        return wire.DeleteResponse(header=HEADER)

    def on_Txn(self, request, context):
        self._require_leader(context)
        self.data.update({write.put.key: write.put.value for write in request.writes})
        return wire.TxnResponse(header=HEADER)

    def on_Pipeline(self, request, context):
        for operation in request.operations:
            answer = wire.PipelineAnswer(id=operation.id)
            for name in ("Get", "Exists", "Put", "Delete"):
                if data := getattr(operation, name.lower()):
                    part = getattr(wire, f"{name}Request").FromString(data)
                    response = getattr(self, f"on_{name}")(part, context)
                    setattr(answer, name.lower(), response.SerializeToString())
            yield wire.PipelineResponse(answers=[answer])

    def on_Scan(self, request, context):
        """Sends an entry at a time, and never ends."""
        for key in sorted(key for key in self.data if key > request.after):
            yield wire.ScanResponse(entries=[wire.Entry(key=key, value=self._value(key))])
        _await_end(context)

    def on_Watch(self, request, context):
        """Knows only the key "news". Its cursor is the last value that it has sent."""
        cursor = request.cursor or b"none"
        yield wire.WatchResponse(cursor=cursor)
        ended = _ended(context)
        while not ended.wait(0.05):
            if self.is_serving and self.data.get(b"news", cursor) != cursor:
                change = wire.Change(type=1, key=b"news", value=self._value(b"news"))
                cursor = change.value.data
                yield wire.WatchResponse(cursor=cursor, changes=[change])
            elif self.has_heartbeats:
                yield wire.WatchResponse(cursor=cursor)


def refuse(context, reason, outcome="NOT_APPLIED"):
    context.set_trailing_metadata([("cairn-reason", reason), ("cairn-outcome", outcome)])
    context.abort(grpc.StatusCode.UNAVAILABLE, "Refused.")


def _ended(context):
    ended = threading.Event()
    if not context.add_callback(ended.set):
        ended.set()
    return ended


def _await_end(context):
    _ended(context).wait()
    context.abort(grpc.StatusCode.CANCELLED, "Ended.")


class Balancer:
    """Leads each new connection to `target`. Without one, the connection waits in `held`."""

    def __init__(self, target):
        self.target = target
        self.held = queue.SimpleQueue()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            client = self._listener.accept()[0]
            if target := self.target:
                with contextlib.suppress(ConnectionRefusedError):  # the test has ended
                    self.lead(client, target)
            else:
                self.held.put(client)

    def lead(self, client, node):
        server = socket.create_connection(("127.0.0.1", node.port))
        for ends in ((client, server), (server, client)):
            threading.Thread(target=self._copy, args=ends, daemon=True).start()

    @staticmethod
    def _copy(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)
