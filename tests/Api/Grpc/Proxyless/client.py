"""A gRPC client for RealClient.cs. Each line of input asks for calls, and one line of output counts their answers."""

import collections
import json
import sys

import grpc

channels = {}
for line in sys.stdin:
    order = json.loads(line)
    if order["target"] not in channels:
        channels[order["target"]] = grpc.insecure_channel(order["target"])
    method = channels[order["target"]].unary_unary(order["method"])
    answers = collections.Counter()
    for _ in range(order["count"]):
        try:
            answers[method(b"", metadata=list(order["metadata"].items())).decode()] += 1
        except grpc.RpcError as error:
            answers[error.code().name] += 1
    print(json.dumps(answers), flush=True)
