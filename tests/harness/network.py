"""Reserves ports and makes requests on this machine."""

import http.client
import random
import socket

from .failures import Failure

LOOPBACK = "127.0.0.1"
# Above the ports of `make cluster`, and below those that the system gives to outgoing connections.
PORTS = range(20_000, 32_000)


def reserve_port() -> socket.socket:
    """Finds a free TCP port, and returns a UDP socket that is bound to the same number.

    While that socket is open, no other suite chooses the port, even if its server has not started yet or is restarting.
    """
    for port in random.sample(PORTS, len(PORTS)):
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        try:
            reservation.bind((LOOPBACK, port))
            with socket.socket() as probe:
                probe.bind((LOOPBACK, port))
        except OSError:
            reservation.close()
        else:
            return reservation
    raise Failure("no port is free")


def request(address: str, method: str, path: str, body: str | None = None, seconds: float = 10) -> tuple[int, str]:
    """Returns the status and the body of an HTTP response."""
    connection = http.client.HTTPConnection(address, timeout=seconds)
    try:
        connection.request(method, path, body)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def listens(address: str) -> bool:
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), timeout=1).close()
    except OSError:
        return False
    return True
