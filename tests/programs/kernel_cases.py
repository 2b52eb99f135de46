"""Asks the kernel about sockets, futexes, timers, signals and files, and prints each answer.

A deterministic run must print the same as an ordinary one. No answer depends on how fast anything is.
"""

import ctypes
import errno
import fcntl
import mmap
import os
import select
import signal
import socket
import struct
import subprocess
import tempfile
import threading
import time

LIBC = ctypes.CDLL(None, use_errno=True)
CASES = []
case = CASES.append


def outcome(action, *args):
    try:
        return action(*args)
    except OSError as error:
        return errno.errorcode.get(error.errno, type(error).__name__)


def call(number, *args):
    result = LIBC.syscall(number, *[ctypes.c_long(it) if isinstance(it, int) else it for it in args])
    return errno.errorcode[ctypes.get_errno()] if result < 0 else result


def listener():
    return socket.create_server(("127.0.0.1", 0))


def pair():
    with listener() as server:
        client = socket.create_connection(server.getsockname())
        return client, server.accept()[0]


def await_hangup(connection):
    poll = select.poll()
    poll.register(connection, select.POLLHUP)
    poll.poll()


def in_thread(action):
    thread = threading.Thread(target=action)
    thread.start()
    return thread


@case
def addresses():
    with listener() as server:
        client = socket.create_connection(server.getsockname())
        accepted, peer = server.accept()
        yield peer == client.getsockname() == accepted.getpeername(), client.getpeername() == server.getsockname()
        yield outcome(socket.socket().bind, server.getsockname()), outcome(socket.socket().bind, ("192.0.2.1", 0))
        yield outcome(server.getpeername), outcome(socket.socket().recv, 1), outcome(socket.socket().accept)
        yield outcome(client.connect, server.getsockname()), accepted.family, accepted.type
        address = server.getsockname()
    yield outcome(socket.socket().connect, address)


@case
def connecting_without_blocking():
    with listener() as server:
        server.setblocking(False)
        yield outcome(server.accept)
        address = server.getsockname()
        for _ in range(2):
            client = socket.socket()
            client.setblocking(False)
            client.connect_ex(address)
            yield len(select.select([], [client], [])[1]), client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            server.close()


@case
def streams():
    one, two = pair()
    one.sendmsg([b"ab", b"cd"])
    yield two.recv(3, socket.MSG_PEEK), two.recvfrom(3), two.recv(3), outcome(two.recv, 1, socket.MSG_DONTWAIT)
    one.shutdown(socket.SHUT_WR)
    yield two.recv(1), outcome(one.send, b"x"), two.send(b"back"), one.recv(9)
    two.close()
    yield one.recv(1)


@case
def resets():
    one, two = pair()
    one.send(b"never read")
    select.select([two], [], [])
    two.close()
    await_hangup(one)
    yield outcome(one.recv, 1), outcome(one.recv, 1), outcome(one.send, b"x")
    one, two = pair()
    two.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    two.close()
    await_hangup(one)
    yield outcome(one.send, b"x"), outcome(one.send, b"x")
    one, two = pair()
    two.close()
    yield one.recv(1), one.send(b"x")
    await_hangup(one)
    yield outcome(one.send, b"x")


@case
def large_writes():
    text = bytes(range(256)) * 40_000
    one, two = pair()
    writer = in_thread(lambda: one.sendall(text))
    yield two.makefile("rb").read(len(text) - 9) == text[:-9]
    writer.join()
    one, two = pair()
    one.setblocking(False)
    while outcome(one.send, text) != "EAGAIN":
        pass
    writer = in_thread(lambda: (select.select([], [one], []), one.close()))
    yield len(two.makefile("rb").read()) > 0
    writer.join()
    out, into = os.pipe()
    reader = in_thread(lambda: os.fdopen(out, "rb").read())
    yield os.write(into, text) == len(text)
    os.close(into)
    reader.join()


@case
def timeouts():
    one, two = pair()
    two.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20_000))
    began = time.monotonic()
    yield outcome(os.read, two.fileno(), 1), select.select([two], [], [], 0.02), time.monotonic() - began >= 0.035
    with select.epoll() as epoll:
        epoll.register(two, select.EPOLLIN | select.EPOLLET)
        one.send(b"x")
        yield [it[1] for it in epoll.poll()], epoll.poll(0.01)
        one.send(b"y")
        yield len(epoll.poll()), two.recv(2, socket.MSG_WAITALL)


@case
def datagrams():
    one, two = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
    two.bind(("127.0.0.1", 0))
    for text in [b"first", b"", b"too long"]:
        one.sendto(text, two.getsockname())
    yield two.recv(9, socket.MSG_PEEK), two.recvfrom(9)[1][1] == one.getsockname()[1], two.recv(9), two.recvmsg(3)[:3]
    yield outcome(two.recv, 9, socket.MSG_DONTWAIT), outcome(one.send, b"x")
    yield outcome(one.sendto, bytes(70_000), two.getsockname())


@case
def timeouts_belong_to_the_socket():
    with listener() as server:
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20_000))
        client = socket.create_connection(server.getsockname())
        select.select([server], [], [])
        accepted = server.accept()[0]
    yield outcome(accepted.dup().recv, 1), accepted.getsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, 16)
    client.send(b"half")
    select.select([accepted], [], [])
    yield accepted.recv(8, socket.MSG_WAITALL)


@case
def a_read_waits_for_more_than_the_buffers_hold():
    text, (one, two) = bytes(range(256)) * 9_000, pair()
    writer = in_thread(lambda: one.sendall(text))
    yield two.recv(len(text), socket.MSG_WAITALL) == text
    writer.join()


@case
def connecting_until_the_server_listens():
    client, server = socket.socket(), socket.socket()
    server.bind(("127.0.0.1", 0))
    yield [outcome(client.connect, server.getsockname()) for _ in range(2)]
    server.listen()
    yield outcome(client.connect, server.getsockname()), client.send(b"x"), server.accept()[0].recv(1)


@case
def interfaces():
    address, mask = 0x8915, 0x891B
    for request, name in (address, b"lo"), (mask, b"lo"), (address, b"none"):
        yield outcome(fcntl.ioctl, socket.socket(), request, name.ljust(40, b"\0"))


@case
def large_folders():
    with tempfile.TemporaryDirectory() as folder:
        names = [f"{number:0200}" for number in range(400)]
        for name in names[::2] + names[1::2]:
            os.mknod(f"{folder}/{name}")
        descriptor = os.open(folder, os.O_RDONLY)
        order = list if "WHITEWATER_DETERMINISTIC" in os.environ else sorted
        yield [order(os.listdir(descriptor)) == names for _ in range(2)]
        yield outcome(os.fsync, descriptor), outcome(os.fsync, 999), outcome(os.fsync, os.pipe()[0])


@case
def futexes():
    futex, wait, wake = 202, 0, 1
    shared = mmap.mmap(-1, 4096)
    word = ctypes.c_int.from_buffer(shared)
    address, moment = ctypes.addressof(word), (ctypes.c_long * 2)(0, 1_000_000)
    yield call(futex, address, wait, 1, 0), call(futex, address, wait, 0, moment), call(futex, address, wake, 1)
    child = os.fork()
    if child == 0:
        while word.value == 0:
            call(futex, address, wait, 0, 0)
        os._exit(7)
    time.sleep(0.01)
    word.value = 1
    call(futex, address, wake, 1)
    yield os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), outcome(os.waitpid, child, 0)


@case
def timers():
    def ring(*_):
        raise InterruptedError(errno.EINTR, "")

    signal.signal(signal.SIGALRM, ring)
    one, two = pair()
    sleeper = subprocess.Popen(["sleep", "99"])
    lock = threading.Lock()
    lock.acquire()
    for wait in [signal.pause, lambda: time.sleep(99), lambda: two.recv(1), lock.acquire, sleeper.wait]:
        yield outcome(lambda it=wait: (signal.setitimer(signal.ITIMER_REAL, 0.2), it()))
    sleeper.kill()
    yield sleeper.wait(), signal.alarm(50), signal.alarm(0), one.send(b"x")
    timer = call(283, time.CLOCK_MONOTONIC, 0)
    yield call(286, timer, 0, (ctypes.c_long * 4)(0, 0, 0, 5_000_000), 0), os.read(timer, 8)
    yield subprocess.call(["timeout", "0.05", "sleep", "99"])


@case
def signals():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    yield signal.sigtimedwait([signal.SIGUSR1], 0.01)
    send = ["sh", "-c", f"sleep 0.02; kill -USR1 {os.getpid()}"]
    with subprocess.Popen(send):
        yield signal.sigwait([signal.SIGUSR1])
    descriptor = call(289, -1, ctypes.byref(ctypes.c_long(1 << (signal.SIGUSR1 - 1))), 8, 0)
    with select.epoll() as epoll, subprocess.Popen(send):
        epoll.register(descriptor, select.EPOLLIN)
        yield len(epoll.poll()), os.read(descriptor, 128)[0]
    yield subprocess.call(["sh", "-c", "kill -TERM $$; sleep 99"]), subprocess.getoutput("yes | head -n 1")


@case
def files():
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/b", "w") as first, open(f"{folder}/b") as second:
        os.link(f"{folder}/b", f"{folder}/a")
        yield first.write("text"), first.flush(), os.fsync(first), os.stat(f"{folder}/a").st_size
        yield sorted(os.listdir(folder)), os.path.samefile(f"{folder}/a", f"{folder}/b"), os.path.samefile(folder, "/")
        fcntl.flock(first, fcntl.LOCK_EX)
        waiter = in_thread(lambda: fcntl.flock(second, fcntl.LOCK_EX))
        waiter.join(0.02)
        yield waiter.is_alive(), outcome(fcntl.flock, second, fcntl.LOCK_SH | fcntl.LOCK_NB)
        fcntl.flock(first, fcntl.LOCK_UN)
        waiter.join()


@case
def tables_of_sockets():
    def states(table, own):
        """Finds a socket by its port, and by the number that its descriptor has in /proc."""
        port, link = f":{own.getsockname()[1]:04X}", os.readlink(f"/proc/self/fd/{own.fileno()}")
        with open(f"/proc/net/{table}") as file:
            rows = [line.split() for line in file]
        return [(it[1][:8], it[3]) for it in rows if it[1].endswith(port) and link == f"socket:[{it[9]}]"]

    with listener() as server, socket.socket(type=socket.SOCK_DGRAM) as udp:
        yield states("tcp", server), states("udp", server), states("udp", udp)
        udp.bind(("127.0.0.1", 0))
        with socket.create_connection(server.getsockname()) as client:
            yield states("tcp", client), states("udp", udp)


@case
def asynchronous_io():
    context, text, done = ctypes.c_long(), ctypes.create_string_buffer(b"text"), os.eventfd(0)
    with tempfile.TemporaryFile() as file:
        fields = (9, 0, 0, 1, 0, file.fileno(), ctypes.addressof(text), 4, 2, 0, 1, done)
        request = ctypes.create_string_buffer(struct.pack("QIIHhIQQqQII", *fields))
        yield (
            call(206, 8, ctypes.byref(context)),
            call(209, context, 1, (ctypes.c_void_p * 1)(ctypes.addressof(request))),
        )
        event = (ctypes.c_long * 4)()
        yield os.eventfd_read(done), call(208, context, 1, 1, event, 0), event[0], event[2], file.read()
        yield call(208, context, 1, 1, event, (ctypes.c_long * 2)(0, 1_000))
        answers = []
        waiter = in_thread(lambda: answers.append(call(208, context, 1, 1, event, 0)))
        waiter.join(0.02)
        yield call(207, context), waiter.join(), answers, call(207, context)


for each in CASES:
    for answer in each():
        print(each.__name__, answer, flush=True)
print("all cases were asked")
