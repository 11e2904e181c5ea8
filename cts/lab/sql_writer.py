# SPDX-License-Identifier: GPL-2.0-or-later
"""A database client that inserts a new number into the table or set "written" every 20 ms.

Usage: sql_writer.py OUTPUT ADDRESS [pgsql|mariadb|redis]    (default: pgsql)

Writes one line for each acknowledged commit: the number and the monotonic time.
"""

import contextlib
import ctypes
import itertools
import re
import socket
import sys
import time
from typing import Iterator

INTERVAL_S = 0.02
RESPONSE_S = 2
CONNECTION_OK = 0
PGRES_COMMAND_OK = 1
MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT = 0, 11
OPTIONS = ("user=app password=secret connect_timeout=2 tcp_user_timeout=1000"
           " keepalives_idle=1 keepalives_interval=1")


def is_listening(address: str, port: int) -> bool:
    """The shortest timeout of libpq is 2 s, which would add to the outage that is measured."""
    with socket.socket() as probe:
        probe.settimeout(0.1)
        return probe.connect_ex((address, port)) == 0


def paced_numbers() -> Iterator[int]:
    for number in itertools.count():
        time.sleep(INTERVAL_S)
        yield number


def write_pgsql(address: str, numbers: Iterator[int]) -> Iterator[int]:
    libpq = ctypes.CDLL("libpq.so.5")
    libpq.PQconnectdb.restype = libpq.PQexec.restype = ctypes.POINTER(ctypes.c_byte)
    connection = libpq.PQconnectdb(f"host={address} {OPTIONS}".encode())
    while libpq.PQstatus(connection) == CONNECTION_OK:
        number = next(numbers)
        result = libpq.PQexec(connection, b"insert into written values (%d)" % number)
        if libpq.PQresultStatus(result) == PGRES_COMMAND_OK:
            yield number
        libpq.PQclear(result)
    libpq.PQfinish(connection)


def write_mariadb(address: str, numbers: Iterator[int]) -> Iterator[int]:
    library = ctypes.CDLL("libmariadb.so.3")
    library.mysql_init.restype = library.mysql_real_connect.restype = ctypes.POINTER(ctypes.c_byte)
    connection = library.mysql_init(None)
    for option in MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT:
        library.mysql_options(connection, option, ctypes.byref(ctypes.c_uint(RESPONSE_S)))
    if library.mysql_real_connect(connection, address.encode(), b"app", b"secret", b"app", 0, None,
                                  ctypes.c_ulong(0)):
        for number in numbers:
            if library.mysql_query(connection, b"insert into written values (%d)" % number):
                break
            yield number
    library.mysql_close(connection)


def write_redis(address: str, numbers: Iterator[int]) -> Iterator[int]:
    """Redis replicates asynchronously, and any replica can be promoted. A write therefore counts
    only when there is a replica, and all that are connected have confirmed it."""
    with contextlib.suppress(OSError, ValueError), \
            socket.create_connection((address, 6379), RESPONSE_S) as connection, \
            connection.makefile("rb") as replies:
        def request(text: str) -> int:
            connection.sendall(f"{text}\r\n".encode())
            return int(replies.readline()[1:])

        for number in numbers:
            info = replies.read(request("INFO replication") + len("\r\n"))
            replicas = max(1, len(re.findall(b"state=online", info)))
            if request(f"SADD written {number}") and request(f"WAIT {replicas} 200") >= replicas:
                yield number


# The port, and a function that yields the acknowledged numbers until its connection fails.
KINDS = {"pgsql": (5432, write_pgsql), "mariadb": (3306, write_mariadb),
         "redis": (6379, write_redis)}


def main(path: str, address: str, kind: str = "pgsql") -> None:
    port, write = KINDS[kind]
    numbers = paced_numbers()
    with open(path, "a", buffering=1, encoding="ascii") as output:
        for _ in numbers:
            if is_listening(address, port):
                for number in write(address, numbers):
                    output.write(f"{number} {time.monotonic()}\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
