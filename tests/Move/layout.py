"""Which hosts there are, and what runs on each."""

from dataclasses import dataclass

BRIDGE = "10.47.0.254"
APPLICATION_PORT, SIDECAR_PORT, UPSTREAM_PORT = 9000, 21000, 9191
MESH_TARGET = "c2"
SIDECAR_HOST = "c4"
PRIMARY = "dc1"

# The instances of the service `web` that stay healthy. Each has an address of its own, by which answers are compared.
STEADY = ("file-http", "file-ttl", "api-http", "api-ttl")

ON_SERVERS = ("writer", "key-watcher", "dns-udp", "file-http", "api-http")
ON_CLIENTS = ("writer", "contender", "key-watcher", "health-watcher", "dns-udp", "dns-tcp", "stranger", "churn", *STEADY)


@dataclass(frozen=True)
class Host:
    name: str
    number: int
    programs: tuple = ()
    server: bool = False
    moves: bool = True
    https: bool = False
    auto_encrypt: bool = False
    mesh_service: str = ""
    datacenter: str = PRIMARY
    # Another datacenter, which all its programs ask.
    remote: str = ""

    @property
    def asks(self):
        return self.remote or self.datacenter

    @property
    def address(self):
        return f"10.47.0.{self.number}"

    def instance(self, program, serial=0):
        """The address of an instance. Nothing dials it."""
        return f"10.{100 + self.number}.{(*STEADY, 'churn').index(program)}.{serial % 250 + 1}"


def hosts(servers):
    return [
        *(Host(f"s{n}", n, ON_SERVERS, server=True, https=n == 1) for n in range(1, servers + 1)),
        Host("c1", 11, (*ON_CLIENTS, "consul-lock", "mesh-caller"), https=True, mesh_service="app"),
        Host("c2", 12, ON_CLIENTS, mesh_service="db"),
        Host("c3", 13, (*ON_CLIENTS, "consul-lock", "mesh-stranger"), auto_encrypt=True, mesh_service="guest"),
        Host("c4", 14, ON_CLIENTS, https=True),
        # Its programs pass no front.
        Host("stays", 15, ("writer", "contender"), moves=False),
    ]


def federation():
    """In each datacenter, one host asks the other. It reads what the hosts there write and register."""
    across = ("writer", "key-watcher", "health-watcher", "dns-udp", "dns-tcp", "stranger")
    at_home = (*ON_SERVERS, "contender", "churn")
    return [
        Host("s1", 1, across, server=True, https=True, remote="dc2"),
        Host("s2", 2, at_home, server=True),
        Host("s3", 3, at_home, server=True),
        Host("t1", 32, at_home, server=True, datacenter="dc2"),
        Host("d1", 33, across, datacenter="dc2", remote=PRIMARY),
    ]


def new_servers(count):
    return [Host(f"n{n}", 20 + n, server=True) for n in range(1, count + 1)]
