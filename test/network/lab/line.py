"""line.py A B: joins two new tun devices by a line with delay, loss, a rate and a buffer.

In Python because Node cannot create a tun device, and many containers' kernels lack netem.
Each line of standard input is JSON with new settings for both directions. The program ends with its input.
"""
import collections
import contextlib
import fcntl
import json
import os
import random
import select
import struct
import sys
import time

# From linux/if_tun.h.
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
STDIN = 0

settings = {"delayMs": 0, "loss": 0, "kbit": 0, "queueMs": 200}


def create_device(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    return device


class Direction:
    def __init__(self, target: int) -> None:
        self.target = target
        self.in_flight = collections.deque()
        self.busy_until = 0.0

    def accept(self, packet: bytes) -> None:
        now = time.monotonic()
        is_full = self.busy_until - now > settings["queueMs"] / 1000
        if is_full or random.random() < settings["loss"]:
            return
        duration = len(packet) * 8 / (settings["kbit"] * 1000) if settings["kbit"] else 0
        self.busy_until = max(self.busy_until, now) + duration
        self.in_flight.append((self.busy_until + settings["delayMs"] / 1000, packet))

    def deliver(self) -> None:
        while self.in_flight and self.in_flight[0][0] <= time.monotonic():
            # A device that is down loses the packet.
            with contextlib.suppress(OSError):
                os.write(self.target, self.in_flight.popleft()[1])


def main() -> None:
    a, b = map(create_device, sys.argv[1:])
    directions = {a: Direction(b), b: Direction(a)}
    print("ready", flush=True)
    while True:
        arrivals = [one.in_flight[0][0] for one in directions.values() if one.in_flight]
        timeout = max(0, min(arrivals) - time.monotonic()) if arrivals else None
        for source in select.select([STDIN, a, b], [], [], timeout)[0]:
            data = os.read(source, 65536)
            if source != STDIN:
                directions[source].accept(data)
            elif not data:
                return
            else:
                for change in data.splitlines():
                    settings.update(json.loads(change))
        for direction in directions.values():
            direction.deliver()


main()
