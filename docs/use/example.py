# Writes a key with a write id, and reads it. See docs/use/other-languages.md, which has config.json.
#
#   pip install grpcio grpcio-tools
#   python -m grpc_tools.protoc -I proto --python_out=. --grpc_python_out=. proto/cairn/v1/*.proto
#   python example.py localhost:7400
import secrets
import sys
import time

import grpc
from cairn.v1 import common_pb2, kv_pb2, kv_pb2_grpc

channel = grpc.insecure_channel(sys.argv[1], options=[
    ("grpc.service_config", open("config.json").read()),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.min_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
    ("grpc.keepalive_time_ms", 10000),
    ("grpc.keepalive_timeout_ms", 3000),
])
kv = kv_pb2_grpc.KvStub(channel)
seen = kv.Get(kv_pb2.GetRequest(key=b"greeting"), timeout=10).header.offset
write_id = common_pb2.WriteId(client_id=secrets.randbits(64) | 1, sequence=1, seen_offset=seen)
while True:
    write_id.attempt += 1
    try:
        kv.Put(kv_pb2.PutRequest(key=b"greeting", value=b"hello", write_id=write_id), timeout=10)
        break
    except grpc.RpcError as error:
        if error.code() != grpc.StatusCode.UNAVAILABLE or write_id.attempt == 200:
            raise
        time.sleep(0.05)
answer = kv.Get(kv_pb2.GetRequest(key=b"greeting"), timeout=10)
print(answer.value.data.decode() if answer.HasField("value") else "no such key")
