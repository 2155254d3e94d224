"""Stand-ins for nodes and a load balancer, whose faults a test controls exactly."""

import collections
import contextlib
import functools
import queue
import socket
import threading
import time
import zlib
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
        self.messages = 0  # of all pipelines
        self.max_unanswered_bytes = 8 << 20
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
        if name == "Pipeline":
            return grpc.stream_stream_rpc_method_handler(self._pipeline)
        return grpc.unary_stream_rpc_method_handler(functools.partial(self._handle, name))

    def _begin(self, name, context):
        self.calls[name].append(context)
        if self.hanging & {name, "*"}:
            _await_end(context)

    def _handle(self, name, data, context):
        self._begin(name, context)
        if name == "Check":
            yield b"\10\1" if self.is_serving else b"\10\2"
            return
        request = getattr(wire, f"{name}Request").FromString(data)
        self.before.get(name, lambda *_: None)(request, context)
        answer = getattr(self, f"on_{name}")(request, context)
        for message in [answer] if hasattr(answer, "SerializeToString") else answer:
            yield message.SerializeToString()

    def _pipeline(self, requests, stream):
        """Treats each operation like a call, on a thread of its own."""

        def run(operation):
            [field] = [each.name for each, value in operation.ListFields() if type(value) is bytes]
            name, context = field.title().replace("_", ""), Operation(operation, stream)
            try:
                answer = {field: next(self._handle(name, getattr(operation, field), context))}
            except Refusal as refusal:
                answer = {"failure": refusal.args[0]}
            context.has_ended = True
            answers.put(wire.PipelineAnswer(id=operation.id, **answer))

        def read():
            threads = []
            with contextlib.suppress(grpc.RpcError):
                for request in requests:
                    self.messages += 1
                    for operation in wire.PipelineRequest.FromString(request).operations:
                        threads.append(threading.Thread(target=run, args=[operation], daemon=True))
                        threads[-1].start()
                for thread in threads:
                    thread.join()
            answers.put(None)

        self._begin("Pipeline", stream)
        self.before.get("Pipeline", lambda *_: None)(None, stream)
        limits = wire.PipelineLimits(max_unanswered_bytes=self.max_unanswered_bytes)
        yield wire.PipelineResponse(limits=limits).SerializeToString()
        answers = queue.SimpleQueue()
        stream.add_callback(lambda: answers.put(None))
        threading.Thread(target=read, daemon=True).start()
        while (answer := answers.get()) is not None:
            yield wire.PipelineResponse(answers=[answer]).SerializeToString()

    def _require_leader(self, context):
        if not self.is_serving:
            refuse(context, "NOT_LEADER")

    def _value(self, key):
        data = self.data.get(key)
        return None if data is None else wire.Value(data=data, version=zlib.crc32(data) + 1)

    def _holds(self, request):
        found, condition = self.data.get(request.key), request.condition
        if condition.absent:
            return found is None
        if condition.version:
            return found is not None and condition.version == self._value(request.key).version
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
        with self._mutex:
            for number, check in enumerate(request.checks, 1):
                if not self._holds(check):
                    return wire.TxnResponse(header=HEADER, not_met=True, failed_check=number)
            self.data.update({write.put.key: write.put.value for write in request.writes})
        return wire.TxnResponse(header=HEADER)

    def on_Page(self, request, context):
        keys = sorted(key for key in self.data if key > request.after)[: request.limit]
        return wire.PageResponse(entries=[wire.Entry(key=k, value=self._value(k)) for k in keys])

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


class Refusal(Exception):
    pass


class Operation:
    """Stands for the context of a call, in a pipeline."""

    def __init__(self, operation, stream):
        self.has_ended = False
        self.stream = stream
        self.add_callback = stream.add_callback
        self.invocation_metadata = stream.invocation_metadata
        self._deadline = time.monotonic() + operation.timeout_millis / 1000
        self._details = []

    def time_remaining(self):
        return self._deadline - time.monotonic()

    def is_active(self):
        return not self.has_ended and self.time_remaining() > 0 and self.stream.is_active()

    def set_trailing_metadata(self, trailers):
        reason, outcome = (value for _, value in trailers)
        self._details = [
            wire.Any(type_url=f"/{name}", value=detail.SerializeToString())
            for name, detail in {
                "google.rpc.ErrorInfo": wire.ErrorInfo(reason=reason),
                "cairn.v1.WriteFailure": wire.WriteFailure(outcome=int(outcome == "NOT_APPLIED")),
            }.items()
        ]

    def abort(self, code, message):
        raise Refusal(
            wire.PipelineFailure(code=code.value[0], message=message, details=self._details)
        )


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
