# SPDX-License-Identifier: GPL-2.0-or-later
"""The services that both sides run. To add one, add a row to SERVICES."""

import os
from typing import NamedTuple

BACKEND = ("192.0.2.99", 8080)
PG_VERSION = max(os.listdir("/usr/lib/postgresql"), key=float) if os.path.isdir("/usr/lib/postgresql") else ""
DATABASE = f"postgresql@{PG_VERSION}-main"


class Service(NamedTuple):
    unit: str
    address: str
    port: int
    paths: tuple[str, ...]  # Each has a client. With HTTP, "muster protect" checks the first.
    files: dict[str, str]
    start_s: float = 0  # The time from its start to its first answer.
    setup: str = "true"  # A script for the first machine.

    def clients(self) -> list[str]:
        return [self.unit + path for path in self.paths]


SERVICES = [
    # Debian's unit, as a proxy that also has a page of its own.
    Service("nginx", "192.0.2.10", 80, ("/", "/static"), {
        "var/www/html/static": "static\n",
        "etc/nginx/sites-available/default":
            "server { listen 80; root /var/www/html;\n"
            f"  location = / {{ proxy_pass http://{BACKEND[0]}:{BACKEND[1]}; }} }}\n"}),
    # Like many application servers, it opens its port long after systemd has called it active.
    Service("slow", "192.0.2.11", 8000, ("/",), {
        "etc/slow.cfg": "global\n maxconn 200\n nbthread 1\nfrontend slow\n mode http\n bind :8000\n"
                        " timeout client 10s\n http-request return status 200\n",
        "etc/systemd/system/slow.service":
            "[Unit]\nAfter=network.target\n[Install]\nWantedBy=multi-user.target\n[Service]\n"
            "ExecStart=/bin/sh -c 'sleep 12; exec /usr/sbin/haproxy -db -f /etc/slow.cfg'\n"}, start_s=12),
    # Its client commits a row. It requires fencing, so a stateless pair does not run it.
    Service(DATABASE, "192.0.2.12", 5432, ("/commit",), {}, start_s=1.5, setup=f"""
        pg_createcluster --start --locale C.UTF-8 -o listen_addresses='*' -o max_connections=30 {PG_VERSION} main
        echo host postgres app samenet trust >>/etc/postgresql/{PG_VERSION}/main/pg_hba.conf
        su - postgres -c "psql -c 'create role app login; create table t (); grant all on t to app;
            select pg_reload_conf()'"
        """),
]
