"""Programs that run beside a node and print BROKEN if Linux does not keep a promise to them."""

import mmap
import os
import select
import socket
import sys
import threading
import time


def say(is_kept, *words):
    print("kept" if is_kept else "BROKEN", *words, flush=True)


def mapped():
    """Pages of a shared mapping survive a kill."""
    size = 4 << 20
    rounds = os.open("rounds", os.O_CREAT | os.O_WRONLY | os.O_APPEND)
    done = os.fstat(rounds).st_size
    with open("pages", "a+b") as file:
        file.truncate(size)
        pages = mmap.mmap(file.fileno(), size)
    if done:
        oldest = min(pages[:: mmap.PAGESIZE])
        say(oldest >= done, "oldest page", oldest, "after round", done)
    for number in range(done + 1, 256):
        pages[:] = bytes([number]) * size
        os.write(rounds, b".")
        time.sleep(0.1)


def clocks():
    """No clock of elapsed time goes back, and a freeze stops each."""
    ids = time.CLOCK_MONOTONIC, time.CLOCK_MONOTONIC_RAW, time.CLOCK_BOOTTIME
    before = [0] * len(ids)
    while True:
        now = [time.clock_gettime_ns(clock) for clock in ids]
        if now == before or any(new < old for new, old in zip(now, before)):
            say(now == before, before, now)
        before = now
        select.select([], [], [], 0.02)


def polls():
    """poll(2) works on the open descriptors while no more can be opened."""
    gap, *others = (os.dup(1) for _ in range(12))
    watched = select.poll()
    for descriptor in others:
        watched.register(descriptor)
    os.close(gap)
    while True:
        try:
            say(len(watched.poll(0)) == len(others))
        except OSError as error:
            say(False, error)
        time.sleep(0.05)


def segments(own, first):
    """A datagram sent with UDP_SEGMENT arrives in segments."""
    udp = socket.socket(type=socket.SOCK_DGRAM)
    udp.bind((own, 7000))
    udp.setsockopt(socket.SOL_UDP, 103, 500)
    while True:
        if own == first:
            say(len(udp.recv(9000)) == 500)
        else:
            udp.sendto(bytes(2000), (first, 7000))
            time.sleep(0.1)


def bulk(own, first):
    """Several transfers at full speed."""

    def receive(listener):
        connection, _ = listener.accept()
        say(True)
        while connection.recv(1 << 20):
            pass

    def send(_):
        while (connection := socket.socket()).connect_ex((first, 7000)):
            time.sleep(0.05)
        while True:
            connection.sendall(bytes(1 << 20))

    listener = socket.create_server((own, 7000))
    for _ in range(8):
        threading.Thread(target=receive if own == first else send, args=[listener]).start()


def chatter():
    """Three MiB of output with a failure in the middle."""
    for number in range(30):
        print(f"part {number:<94}\n" * 1000, end="", flush=True)
        if number == 15:
            say(False, "in the middle")
        time.sleep(0.03)


globals()[sys.argv[1]](*sys.argv[2:])
threading.Event().wait()
