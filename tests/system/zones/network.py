"""Sites in network namespaces, and a router between them that delays, counts, loses and drops their IP packets.

Each site has one TUN device, whose other end is the router. So the kernel needs neither netem nor a packet filter.
Only a `relay` leads to any other network. The namespaces have no names, and vanish with their last process.
"""

import asyncio
import contextlib
import ctypes
import fcntl
import os
import random
import socket
import struct
import subprocess
import tempfile
import threading
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence

CLONE_NEWNS = 0x0002_0000
CLONE_NEWNET = 0x4000_0000
TUNSETIFF = 0x4004_54CA
IFF_TUN_NO_PI = 0x1001
MTU = 9001
# The number of the site outside. Zones count from 1.
OUTSIDE = 100

libc = ctypes.CDLL(None, use_errno=True)


def checked(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def namespace() -> int:
    """Opens the network namespace of this thread."""
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


# The namespace in which this process began.
HOME = namespace()


@contextlib.contextmanager
def entered(other: int) -> Iterator[None]:
    """Moves this thread into a namespace. Sockets and processes that it makes there stay there."""
    own = namespace()
    checked(libc.setns(other, CLONE_NEWNET))
    try:
        yield
    finally:
        checked(libc.setns(own, CLONE_NEWNET))
        os.close(own)


def host_of(number: int) -> str:
    return f"192.0.2.{number}"


def name_hosts(hosts: Mapping[str, str]) -> None:
    """Replaces /etc/hosts for this thread and the processes that it starts."""
    checked(libc.unshare(CLONE_NEWNS))
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(f"{address} {name}\n" for name, address in hosts.items())
        file.flush()
        subprocess.run(["mount", "--bind", file.name, "/etc/hosts"], check=True)


class Site:
    """A new network namespace with one address. The calling thread stays in it."""

    def __init__(self, name: str, number: int) -> None:
        self.name = name
        self.host = host_of(number)
        checked(libc.unshare(CLONE_NEWNET))
        self.namespace = namespace()
        self.prefix = ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.namespace}"]
        self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH22x", b"uplink", IFF_TUN_NO_PI))
        commands = f"link set lo up\naddress add {self.host}/24 dev uplink\nlink set uplink mtu {MTU} up\n"
        subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)


# The direction from the first site to the second.
Link = tuple[Site, Site]


class Network:
    """The zones, and a site outside of them, into which the calling thread moves.

    `loss` is the share of all packets that are lost at random. `lost` counts them, and `dropped` those on cut links.
    """

    def __init__(self, zones: Sequence[str], delay_seconds: float) -> None:
        self.zones = [Site(name, number) for number, name in enumerate(zones, 1)]
        self.outside = Site("outside", OUTSIDE)
        self._sites = {socket.inet_aton(site.host): site for site in [*self.zones, self.outside]}
        self._delay = delay_seconds
        self.loss = 0.0
        self.lost = self.dropped = 0
        self._cut: frozenset[Link] = frozenset()
        self._crossed: Counter[int] = Counter()
        self._under_way: deque[tuple[Site, bytes]] = deque()
        self._loop = asyncio.new_event_loop()
        for site in self._sites.values():
            self._loop.add_reader(site.device, self._receive, site)
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def site(self, name: str) -> Site:
        return next(site for site in self._sites.values() if site.name == name)

    def cut(self, links: Iterable[Link]) -> None:
        """Drops all packets on these links. Nobody is told."""
        self._cut |= set(links)

    def cut_off(self, site: Site) -> None:
        """Cuts all links from and to a site."""
        self.cut(link for other in self._sites.values() for link in [(site, other), (other, site)])

    def heal(self) -> None:
        self._cut = frozenset()

    def take_counts(self) -> Counter[int]:
        """Returns the bytes of the packets between zones since the last call, by the lower of their two ports."""
        counts, self._crossed = self._crossed, Counter()
        return counts

    def relay(self, here: int, address: tuple[str, int], there: int, server: tuple[str, int]) -> None:
        """Accepts connections at an address of one namespace, and passes them on to a server from within another."""

        async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with entered(there):
                inner = socket.socket(proto=socket.IPPROTO_TCP)
            with inner, contextlib.closing(writer), contextlib.suppress(OSError):
                inner.setblocking(False)
                await self._loop.sock_connect(inner, server)
                inner_reader, inner_writer = await asyncio.open_connection(sock=inner)
                await asyncio.gather(pipe(reader, inner_writer), pipe(inner_reader, writer))

        with entered(here):
            # asyncio turns Nagle's algorithm off only for sockets that name their protocol.
            listener = socket.socket(proto=socket.IPPROTO_TCP)
        listener.bind(address)
        asyncio.run_coroutine_threadsafe(asyncio.start_server(relay, sock=listener), self._loop).result()

    def _receive(self, source: Site) -> None:
        packet = os.read(source.device, MTU)
        is_tcp_in_ipv4 = packet[0] >> 4 == 4 and packet[9] == socket.IPPROTO_TCP
        target = self._sites.get(packet[16:20])
        if not is_tcp_in_ipv4 or target is None:
            return
        if (source, target) in self._cut:
            self.dropped += 1
            return
        if random.random() < self.loss:
            self.lost += 1
            return
        if self.outside not in (source, target):
            self._crossed[min(struct.unpack_from("!HH", packet, 4 * (packet[0] & 15)))] += len(packet)
        # Timers that are due together fire in any order. The queue keeps that of the packets.
        self._under_way.append((target, packet))
        self._loop.call_later(self._delay, self._deliver)

    def _deliver(self) -> None:
        target, packet = self._under_way.popleft()
        os.write(target.device, packet)


async def pipe(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            writer.write(data)
            await writer.drain()
