# SPDX-License-Identifier: GPL-2.0-or-later
"""Twenty of Debian's server packages: their units, an ordinary configuration, and a client each.

No unit is modified. The packages of a set do not conflict, so they can share a pair of machines."""

import os
import re
import socket
import struct
from typing import Callable, NamedTuple

Client = Callable[[str, int], bool]
CLIENT_S = 5


def dialog(*turns: tuple[bytes, bytes]) -> Client:
    """Returns a TCP client that sends each request, and reads until the reply matches its pattern."""
    def ask(address: str, port: int) -> bool:
        with socket.create_connection((address, port), CLIENT_S) as connection:
            for request, pattern in turns:
                connection.sendall(request)
                reply = b""
                while not re.search(pattern, reply, re.S):
                    if not (more := connection.recv(4096)):
                        return False
                    reply += more
        return True
    return ask


def dhcp(_address: str, port: int) -> bool:
    """Broadcasts a DISCOVER on the test's bridge, and expects an OFFER."""
    transaction = os.urandom(4)
    request = struct.pack("!4B4sHH16x16s192x", 1, 1, 6, 0, transaction, 0, 0x8000, b"\2\0\0\0\0\xfe")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"ring")
        client.settimeout(CLIENT_S)
        client.bind(("", 68))
        client.sendto((request + b"\x63\x82\x53\x63\x35\1\1\xff").ljust(300, b"\0"), ("255.255.255.255", port))
        reply = client.recv(1500)
    return reply[4:8] == transaction and b"\x35\1\2" in reply[240:]


def framed(size_format: str, message: bytes) -> bytes:
    return struct.pack(size_format, len(message)) + message


def http(path: str = "/") -> Client:
    return dialog((f"GET {path} HTTP/1.0\r\n\r\n".encode(), rb"^HTTP/1.. 200"))


SMTP = dialog((b"", b"^220 .*\n"), (b"HELO client\r\n", b"^250 .*\n"), (b"QUIT\r\n", b"^221"))
DNS = dialog((framed("!H", b"\0\1\1\0\0\1\0\0\0\0\0\0\3www\4shop\7example\0\0\1\0\1"), b"\xc0\0\2\xc8"))
SMB = dialog((framed("!I", b"\xfeSMB\x40".ljust(64, b"\0") + struct.pack("<3H30xH", 36, 1, 1, 0x210)),
              b"\xfeSMB....\0\0\0\0"))
LOGIN = struct.pack("<IIB23x", 0x8201, 1 << 20, 33) + b"app\0\0"
MYSQL = dialog((b"", b"mysql_native_password\0"), (bytes([len(LOGIN), 0, 0, 1]) + LOGIN, b"^...\2\0"),
               (framed("<I", b"\3select 600*7"), b"4200"))
ZONE = r"printf '$TTL 60\n@ SOA www root 1 60 60 60 60\n@ NS www\nwww A 192.0.2.200\n'"


class Server(NamedTuple):
    package: str
    units: str  # The arguments of "muster protect". The first one has the server's processes.
    port: int
    client: Client
    setup: str = "true"  # Shell commands that configure it.
    also: str = ""  # The package that has the unit, if that is another one.


SETS = {"postfix": [
    Server("postfix", "postfix@- postfix", 25, SMTP,
           "postconf myhostname=mail.shop.example smtpd_peername_lookup=no inet_interfaces=all"),
    Server("dovecot-imapd", "dovecot", 143, dialog((b"", rb"^\* OK.*\n"), (b"a NOOP\r\n", b"a OK")),
           "echo ssl = no >/etc/dovecot/conf.d/10-ssl.conf", also="dovecot-core"),
    Server("bind9", "named", 53, DNS, ZONE + """ >/etc/bind/db.shop
           echo 'zone "shop.example" { type master; file "/etc/bind/db.shop"; };' >/etc/bind/named.conf.local
           echo 'options { directory "/var/cache/bind"; recursion no; dnssec-validation no; notify no; };' \
               >/etc/bind/named.conf.options"""),
    Server("unbound", "unbound", 5301, DNS, """echo 'server:
           interface: 0.0.0.0@5301
           module-config: iterator
           access-control: 192.0.2.0/24 allow
           local-data: "www.shop.example. A 192.0.2.200"' >/etc/unbound/unbound.conf.d/shop.conf"""),
    Server("isc-dhcp-server", "isc-dhcp-server", 67, dhcp, """echo INTERFACESv4=eth0 >/etc/default/isc-dhcp-server
           echo 'subnet 192.0.2.0 netmask 255.255.255.0 { range 192.0.2.210 192.0.2.220; }' >/etc/dhcp/dhcpd.conf"""),
    Server("haproxy", "haproxy", 8080, http(),
           r"printf 'frontend shop\n bind :8080\n http-request return status 200\n' >>/etc/haproxy/haproxy.cfg"),
    Server("nginx", "nginx", 80, http(), also="nginx-common"),
    Server("mosquitto", "mosquitto", 1883, dialog((b"\x10\x0d\0\4MQTT\4\2\0\x3c\0\1c", b"^\x20\2\0\0")),
           r"printf 'listener 1883\nallow_anonymous true\n' >/etc/mosquitto/conf.d/shop.conf"),
    Server("mariadb-server", "mariadb", 3306, MYSQL, r"""echo 'create user if not exists app;' >/etc/mysql/shop.sql
           printf '[mysqld]\nbind-address=0.0.0.0\nskip-name-resolve\ninit-file=/etc/mysql/shop.sql\n' \
               >/etc/mysql/mariadb.conf.d/99-shop.cnf"""),
    Server("memcached", "memcached", 11211, dialog((b"set k 0 0 2\r\n42\r\nget k\r\n", b"42\r\nEND")),
           "sed -i '/^-l/d' /etc/memcached.conf"),
], "exim": [
    Server("exim4-daemon-light", "exim4", 25, SMTP,
           """sed -i "s/^dc_local_interfaces=.*/dc_local_interfaces=''/; s/^dc_minimaldns=.*/dc_minimaldns='true'/" \
               /etc/exim4/update-exim4.conf.conf""", also="exim4-base"),
    Server("dnsmasq", "dnsmasq", 53, DNS,
           r"printf 'no-resolv\naddress=/www.shop.example/192.0.2.200\n' >/etc/dnsmasq.d/shop.conf"),
    Server("nsd", "nsd", 5302, DNS, ZONE + r""" >/etc/nsd/shop.zone
           printf 'server:\n port: 5302\nzone:\n name: shop.example\n zonefile: /etc/nsd/shop.zone\n' \
               >/etc/nsd/nsd.conf.d/shop.conf"""),
    Server("kea-dhcp4-server", "kea-dhcp4-server", 67, dhcp,
           """echo '{"Dhcp4": {"interfaces-config": {"interfaces": ["eth0"]}, "subnet4": [{"subnet": "192.0.2.0/24",
               "pools": [{"pool": "192.0.2.210 - 192.0.2.220"}]}]}}' >/etc/kea/kea-dhcp4.conf"""),
    Server("squid", "squid", 3128, http("/squid-internal-static/icons/SN.png"),
           r"printf 'http_access allow all\nshutdown_lifetime 1 second\n' >/etc/squid/conf.d/shop.conf"),
    Server("apache2", "apache2", 80, http()),
    Server("openvpn", "openvpn-server@shop", 1194, dialog((framed("!H", b"\x38session1\0\0\0\0\0"), b"^..@.*session1")),
           r"""cd /etc/openvpn/server
           openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop -keyout key.pem -out cert.pem
           printf '%s\n' 'dev tun' 'proto tcp4-server' 'server 198.51.100.0 255.255.255.0' 'dh none' \
               'ca cert.pem' 'cert cert.pem' 'key key.pem' >shop.conf"""),
    Server("samba", "smbd nmbd", 445, SMB),
    Server("rabbitmq-server", "rabbitmq-server", 5672, dialog((b"AMQP\0\0\x09\1", b"RabbitMQ")),
           # With busy waiting, Erlang needs minutes to start on loaded cores.
           """echo 'SERVER_ADDITIONAL_ERL_ARGS="+S 1 +sbwt none +sbwtdcpu none +sbwtdio none"' \
               >>/etc/rabbitmq/rabbitmq-env.conf"""),
    Server("redis-server", "redis-server", 6379, dialog((b"SET k 42\r\nGET k\r\n", b"\n42\r\n")),
           r"printf 'bind 0.0.0.0\nprotected-mode no\n' >>/etc/redis/redis.conf"),
]}
