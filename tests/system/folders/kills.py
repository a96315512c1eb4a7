"""Kills a client at a counted message, so that a seed repeats the moment, and no write arrives afterwards."""

import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import grpc
from harness import LOOPBACK
from harness.connection import RESPONSE_SECONDS

# The requests to the server and their answers each count as a message.
MESSAGE = "message"
# Requests to the bucket.
TRANSFER = "transfer"


@dataclass(frozen=True)
class Kill:
    """The client dies in place of the `count`th event of this kind, if it gets that far."""

    event: str
    count: int

    def __str__(self):
        return f"{self.event} {self.count}"


class Relay(grpc.GenericRpcHandler):
    """Passes the calls of one process to the server at HOST:PORT, one at a time, until it kills that process."""

    def __init__(self, server, kill):
        self._kill, self._left = kill, kill.count
        self._process = None
        self._turn = threading.RLock()
        self._channel = grpc.insecure_channel(f"ipv4:{server}", [("grpc.enable_http_proxy", 0)])
        self._listener = grpc.server(ThreadPoolExecutor(8), [self], options=[("grpc.so_reuseport", 0)])
        self.endpoint = f"http://{LOOPBACK}:{self._listener.add_insecure_port(f'{LOOPBACK}:0')}"

    def __enter__(self):
        self._listener.start()
        return self

    def __exit__(self, *_):
        with self._turn:
            self._left = 0
        self._listener.stop(None).wait()
        self._channel.close()

    def start(self, launch):
        """Starts the process, and returns it. Its first call waits until the relay knows whom to kill."""
        with self._turn:
            self._process = launch()
        return self._process

    def survives(self, event):
        """Counts an event, and returns whether the process lives to see it."""
        with self._turn:
            if event == self._kill.event and self._left:
                self._left -= 1
                if not self._left:
                    self._process.kill()
            return self._left > 0

    def service(self, details):
        # No call of Braid has more than one request, and a single response looks like a stream of one.
        return grpc.unary_stream_rpc_method_handler(lambda request, context: self._pass(details, request, context))

    def _pass(self, details, request, context):
        with self._turn:
            if not self.survives(MESSAGE):
                return
            send = self._channel.unary_stream(details.method)
            call, responses = send(request, RESPONSE_SECONDS, details.invocation_metadata), []
            try:
                for response in call:
                    responses.append(response)
            except grpc.RpcError:
                context.set_code(call.code())
                context.set_details(call.details())
            if not self.survives(MESSAGE):
                return
        context.send_initial_metadata(call.initial_metadata())
        context.set_trailing_metadata(call.trailing_metadata())
        yield from responses
