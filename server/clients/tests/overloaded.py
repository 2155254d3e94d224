"""A stand-in for an overloaded node."""

import collections
from concurrent.futures import ThreadPoolExecutor

import grpc
from cairn_client import _wire as wire

_EXHAUSTED = grpc.StatusCode.RESOURCE_EXHAUSTED


class OverloadedNode(grpc.GenericRpcHandler):
    """Refuses each get, as a call or in a pipeline, and says which attempt it was.

    Keys with "burst" succeed at the third attempt, if that is willing to wait for 5 s. Those with
    "whole" succeed at the first, if that waits for over 0.4 s, but not for the whole second.
    """

    def __init__(self, node, stack):
        self._real = stack.enter_context(grpc.insecure_channel(node.address))
        self._attempts = collections.Counter()
        server = grpc.server(ThreadPoolExecutor(64), [self])
        self.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        stack.callback(lambda: server.stop(0).wait())

    def service(self, details):
        if details.method.endswith("/Pipeline"):
            return grpc.stream_stream_rpc_method_handler(self._pipeline)

        def answer(request, context):
            is_get = details.method.endswith("/Get")
            if is_get and (refusal := self._refusal(request, context.time_remaining())):
                context.set_trailing_metadata([("cairn-reason", "OVERLOADED")])
                context.abort(_EXHAUSTED, refusal)
            return self._forward(details.method, request)

        return grpc.unary_unary_rpc_method_handler(answer)

    def _pipeline(self, requests, context):
        limits = wire.PipelineLimits(max_unanswered_bytes=4 << 20, max_message_bytes=4 << 20)
        yield wire.PipelineResponse(limits=limits).SerializeToString()
        for request in requests:
            answers = map(self._answer, wire.PipelineRequest.FromString(request).operations)
            yield wire.PipelineResponse(answers=answers).SerializeToString()

    def _answer(self, operation):
        if refusal := self._refusal(operation.get, operation.timeout_millis / 1000):
            reason = wire.Any(
                type_url="type.googleapis.com/google.rpc.ErrorInfo",
                value=wire.ErrorInfo(reason="OVERLOADED").SerializeToString(),
            )
            code = _EXHAUSTED.value[0]
            failure = wire.PipelineFailure(code=code, message=refusal, details=[reason])
            return wire.PipelineAnswer(id=operation.id, failure=failure)
        found = self._forward("/cairn.v1.Kv/Get", operation.get)
        return wire.PipelineAnswer(id=operation.id, get=found)

    def _refusal(self, get, seconds):
        key = wire.GetRequest.FromString(get).key
        self._attempts[key] += 1
        is_patient = self._attempts[key] >= 3 and seconds > 5
        is_whole = self._attempts[key] == 1 and 0.4 < seconds < 0.8
        is_served = (b"burst" in key and is_patient) or (b"whole" in key and is_whole)
        return None if is_served else f"Attempt {self._attempts[key]}."

    def _forward(self, method, request):
        return self._real.unary_unary(method)(request, timeout=100, wait_for_ready=True)
