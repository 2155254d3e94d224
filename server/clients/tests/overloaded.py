"""A stand-in for an overloaded node."""

import collections
from concurrent.futures import ThreadPoolExecutor

import grpc
from cairn_client import _wire as wire


class OverloadedNode(grpc.GenericRpcHandler):
    """Refuses each get, and says which attempt it was.

    Keys with "burst" succeed at the third attempt, if that is willing to wait for 5 s. Those with
    "whole" succeed at the first, if that waits for over 0.4 s, but not for the whole second.
    """

    def __init__(self, node, stack):
        self._real = stack.enter_context(grpc.insecure_channel(node.address))
        self._attempts = collections.Counter()
        server = grpc.server(ThreadPoolExecutor(4), [self])
        self.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        stack.callback(lambda: server.stop(0).wait())

    def service(self, details):
        call = self._real.unary_unary(details.method)

        def answer(request, context):
            if details.method.endswith("/Get"):
                key = wire.GetRequest.FromString(request).key
                self._attempts[key] += 1
                is_patient = self._attempts[key] >= 3 and context.time_remaining() > 5
                is_whole = self._attempts[key] == 1 and 0.4 < context.time_remaining() < 0.8
                if not (b"burst" in key and is_patient) and not (b"whole" in key and is_whole):
                    context.set_trailing_metadata([("cairn-reason", "OVERLOADED")])
                    message = f"Attempt {self._attempts[key]}."
                    context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, message)
            return call(request, timeout=100, wait_for_ready=True)

        return grpc.unary_unary_rpc_method_handler(answer)
