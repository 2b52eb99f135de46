"""Makes seeded sequences of socket, poll, timer and file calls, and prints one line of answers for each.

    random_calls.py FIRST_SEED COUNT

A deterministic run must print the same as an ordinary one. No call waits for another, and ports are not printed.
"""

import ctypes
import errno
import fcntl
import os
import random
import select
import socket
import struct
import sys
import tempfile
import termios
import time

LIBC = ctypes.CDLL(None, use_errno=True)
CALLS = 16
OPTIONS = [
    (socket.SOL_SOCKET, socket.SO_KEEPALIVE),
    (socket.SOL_SOCKET, socket.SO_LINGER),
    (socket.SOL_SOCKET, socket.SO_BROADCAST),
    (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE),
    (socket.IPPROTO_TCP, socket.TCP_KEEPCNT),
]
FACTS = [(socket.SOL_SOCKET, name) for name in (socket.SO_ERROR, socket.SO_ERROR, socket.SO_TYPE, socket.SO_ACCEPTCONN)]


def readiness(file, how):
    """Returns whether a read and a write would not block."""
    if how == "select":
        return [bool(ready) for ready in select.select([file], [file], [], 0)[:2]]
    poller = getattr(select, how)()
    poller.register(file, select.POLLIN | select.POLLOUT)
    events = sum(events for _, events in poller.poll(0))
    return [bool(events & (wanted | select.POLLERR | select.POLLHUP)) for wanted in (select.POLLIN, select.POLLOUT)]


def opened(kind, host):
    new = socket.socket(type=kind | socket.SOCK_NONBLOCK)
    if kind == socket.SOCK_STREAM:
        # Nagle's algorithm would make answers depend on time.
        new.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    new.bind((host, 0))
    return new


def socket_calls(chance, sockets):
    def of(index, method, *args):
        return getattr(sockets[index], method)(*args)

    def ready(index, how):
        return readiness(sockets[index], how)

    def unread(index):
        return fcntl.ioctl(sockets[index], termios.FIONREAD, bytes(4))

    def message(index, room, flags):
        return sockets[index].recvmsg(room, 99, flags)[:3]

    def has_peer(index):
        return bool(sockets[index].getpeername())

    def close(index):
        sockets.pop(index).close()

    if not sockets:
        return []
    index, flags = chance.randrange(len(sockets)), chance.choice([0, 0, socket.MSG_PEEK, socket.MSG_WAITALL])
    return [
        (of, index, "send", chance.randbytes(chance.randrange(6))),
        (of, index, "sendmsg", [b"ab", b"", b"c"]),
        (of, index, "recv", chance.randint(1, 6), flags),
        (message, index, chance.randint(1, 6), flags),
        (of, index, "setsockopt", *chance.choice(OPTIONS), struct.pack("ii", chance.choice([0, 99, 200]), 0)),
        (of, index, "getsockopt", *chance.choice(OPTIONS + FACTS), 8),
        (ready, index, chance.choice(["select", "poll", "epoll"])),
        chance.choice([(unread, index), (has_peer, index), (close, index)]),
    ]


def streams(chance, host):
    listener, sockets = opened(socket.SOCK_STREAM, host), []
    listener.listen(CALLS)
    address = listener.getsockname()

    def dial():
        # Another address than the listener's keeps a socket from calling itself.
        sockets.append(opened(socket.SOCK_STREAM, "127.0.0.1"))
        sockets[-1].connect(address)

    def accept():
        sockets.append(listener.accept()[0])
        sockets[-1].setblocking(False)

    def finish(index):
        return sockets[index % len(sockets)].shutdown(socket.SHUT_WR) if sockets else None

    yield [(dial,)]
    yield [(accept,)] * 9 + [(listener.close,)]
    while True:
        rare = [(dial,), (accept,), (listener.close,), (finish, 0), (finish, 1)]
        yield [*socket_calls(chance, sockets), chance.choice(rare)]


def datagrams(chance, host):
    sockets = [opened(socket.SOCK_DGRAM, host) for _ in range(3)]
    addresses = [each.getsockname() for each in sockets]
    ip_pktinfo, ip_recvttl, udp_segment = (0, 8), (0, 12), (socket.IPPROTO_UDP, 103)

    def connect(index, to):
        return sockets[index].connect(addresses[to])

    def send_to(index, to, data):
        return sockets[index].sendto(data, addresses[to])

    def switch_on(index, option):
        return sockets[index].setsockopt(*option, 2)

    while sockets:
        index, to = chance.randrange(len(sockets)), chance.randrange(3)
        own = [(connect, index, to), (send_to, index, to, chance.randbytes(chance.randrange(6)))]
        option = chance.choice([ip_pktinfo, ip_recvttl, (0, socket.IP_RECVTOS), udp_segment])
        yield [*socket_calls(chance, sockets), *own, *own, (switch_on, index, option)]


def timers(chance, _):
    timer = LIBC.timerfd_create(time.CLOCK_MONOTONIC, os.O_NONBLOCK)

    def arm(flags, seconds, ns):
        before = (ctypes.c_long * 4)()
        result = LIBC.timerfd_settime(timer, flags, (ctypes.c_long * 4)(0, 0, seconds, ns), before)
        return result, before[2] > 0

    def is_armed():
        left = (ctypes.c_long * 4)()
        return LIBC.timerfd_gettime(timer, left), left[2] > 0

    def ready(how):
        return readiness(timer, how)

    def read(room):
        return os.read(timer, room)

    with open(timer):
        while True:
            setting = chance.choice([(0, 0, 0), (0, 0, 1), (0, 999, 0), (1, 0, 1), (0, 0, 10**9), (0, -1, 0)])
            yield [
                (arm, *setting),
                (is_armed,),
                (ready, chance.choice(["select", "epoll"])),
                (read, chance.choice([4, 8])),
            ]


def files(chance, _):
    def on_file(name, call, *args):
        with open(os.open(name, os.O_RDWR | os.O_CREAT)) as file:
            return getattr(os, call)(file.fileno(), *args)

    def listing(name):
        return sorted(os.listdir(name))

    def size(name):
        return os.path.isdir(name) or (os.stat(name).st_size, os.stat(name).st_nlink)

    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        while True:
            name, other, offset = *chance.choices("abc", k=2), chance.randint(-1, 9)
            yield [
                (on_file, name, *chance.choice([("pwrite", b"xy", offset), ("pwritev", [b"a", b"b"], offset)])),
                (on_file, name, *chance.choice([("pread", 9, offset), ("ftruncate", offset), ("fsync",)])),
                (chance.choice([os.rename, os.link, os.path.samefile]), name, other),
                (chance.choice([os.unlink, os.mkdir, os.rmdir, size, size]), name),
                (listing, chance.choice([".", name])),
            ]


def answers(seed):
    chance = random.Random(seed)
    # An address of its own keeps a sequence from the connections that earlier ones have left.
    host = f"127.{1 + seed // 62_500 % 250}.{seed // 250 % 250}.{1 + seed % 250}"
    choices = chance.choice([streams, streams, streams, datagrams, datagrams, timers, files])(chance, host)
    for _, calls in zip(range(CALLS), choices, strict=False):
        call, *args = chance.choice(calls)
        try:
            answer = call(*args)
        except OSError as error:
            answer = errno.errorcode[error.errno]
        yield f"{call.__name__}{args} = {answer}"
        # Linux delivers over loopback within the call, and the supervisor in virtual time.
        time.sleep(0.0002)
    choices.close()


first, count = map(int, sys.argv[1:])
for seed in range(first, first + count):
    print(seed, *answers(seed), sep="; ")
print("all cases were asked")
