"""The everyday deeds, in the order in which they are measured."""

import contextlib

from everyday_checks import Check, Target
from everyday_pair import Pair, instance, text_of
from everyday_requests import KvGet, Request
from meters import Collected

Deed = Request | KvGet | Check
SCRAPE = "a scrape of metrics"
LARGE_WRITE = "a key of 100 KB is written"
CONFIG_ENTRY = "a config entry changes"
TCP_CHECK = "a run of a TCP check"
HTTP_CHECK = "a run of an HTTP check"
HTTPS_CHECK = "a run of an HTTPS check"
# The large write comes last: the writes that follow it can allocate several times as much as usual.
WITH_BUDGETS = (SCRAPE, HTTP_CHECK, HTTPS_CHECK, CONFIG_ENTRY, LARGE_WRITE)
REGISTER = "agent/service/register"
TEN_KEYS = [{"KV": {"Verb": "set", "Key": f"t/@N/{number}", "Value": text_of(268)}} for number in range(10)]
RESOLVER = {"Kind": "service-resolver", "Name": "s@K", "ConnectTimeout": "@Nus"}

READS: dict[str, Deed] = {
    "a key is read": Request("GET", "kv/apps/app1/k@K", '"Value":"'),
    "a key on a new connection": Request("GET", "kv/apps/app1/k@K", '"Value":"', is_closing=True),
    "a key on a new TLS connection": Request("GET", "kv/apps/app1/k@K", '"Value":"', is_closing=True, is_https=True),
    "a key of 100 KB is read": Request("GET", "kv/large", '"Value":"'),
    "a folder of 50 keys is read": Request("GET", "kv/apps/app@K/?recurse", '/k49"'),
    "the names of 100 folders": Request("GET", "kv/apps/?keys&separator=/", '"apps/app99/"'),
    "the checks of a node": Request("GET", "health/node/h@K", '"passing"'),
    "the critical checks": Request("GET", "health/state/critical", "[]"),
    "the list of nodes": Request("GET", "catalog/nodes", '"h19"'),
    "the services of a node": Request("GET", "catalog/node/h@K", '"Port":8080'),
    "a prepared query": Request("GET", "query/q/execute", '"Port":8080'),
    "`agent/self`": Request("GET", "agent/self", '"Member"'),
    "`agent/services`": Request("GET", "agent/services", '"own19"'),
    "`agent/checks`": Request("GET", "agent/checks", '"service:own19"'),
    "`agent/members`": Request("GET", "agent/members", '"Addr"'),
    SCRAPE: Request("GET", "agent/metrics?format=prometheus", "# TYPE "),
    "`status/leader`": Request("GET", "status/leader", ':8300"'),
    "a token reads itself": Request("GET", "acl/token/self", '"AccessorID"'),
    "a session is read": Request("GET", "session/info/@I", '"TTL":"1h"'),
    "the command `kv get`": KvGet(),
    "the command `kv get` with TLS": KvGet(is_https=True),
}
WRITES: dict[str, Deed] = {
    "a heartbeat of a TTL check": Request("PUT", "agent/check/pass/service:own@K", ""),
    "a TTL check changes": Request("PUT", "agent/check/update/service:own@K", "", {"Status": "@S"}),
    "the same service is registered again": Request("PUT", REGISTER, "", {"Name": "same@K", "Port": 80, "Check": {"TTL": "1h"}}),
    "a changed service is registered": Request("PUT", REGISTER, "", {"Name": "same@K", "Tags": ["v@N"], "Check": {"TTL": "1h"}}),
    "an instance changes in the catalog": Request("PUT", "catalog/register", "true", instance("h@K", "extra", "@S")),
    "a key is written": Request("PUT", "kv/w/@K", "true", "@N"),
    LARGE_WRITE: Request("PUT", "kv/big/@K", "true", "@N" + text_of(100_000)),
    "a transaction of ten keys": Request("PUT", "txn", '"Errors":null', TEN_KEYS),
    "a session is renewed": Request("PUT", "session/renew/@I", '"TTL":"1h"'),
    "a lock is taken": Request("PUT", "kv/lock/@N?acquire=@I", "true", "x"),
    "a session is made": Request("PUT", "session/create", '"ID"', {"TTL": "1h"}),
    "a token is made": Request("PUT", "acl/token", '"SecretID"', {"Policies": [{"Name": "empty"}]}, is_operator=True),
    CONFIG_ENTRY: Request("PUT", "config", "true", RESOLVER, is_operator=True),
}
# These come last, because Consul keeps refreshing what it has cached, and the writes would pay for that.
CACHED: dict[str, Deed] = {
    "the health of a service, `cached`": Request("GET", "health/service/s@K?passing&cached", '"Port":8080'),
    "the list of services, `cached`": Request("GET", "catalog/services?cached", '"s19"'),
    "a leaf certificate": Request("GET", "agent/connect/ca/leaf/l@N", "BEGIN CERTIFICATE"),
}


def deeds(target: Target) -> dict[str, Deed]:
    checks: dict[str, Deed] = {
        TCP_CHECK: Check("TCP", target),
        HTTP_CHECK: Check("HTTP", target),
        HTTPS_CHECK: Check("HTTPS", target),
        "a run of a script check": Check("script", target, count=40),
    }
    return READS | checks | WRITES | CACHED


def bytes_of(deed: Request | Check, pair: Pair) -> float:
    """The pair must run with NO_COLLECTIONS. A request counts with the least of three samples, as the first fills caches and pools."""

    def sample() -> float:
        # A deed that allocates much fills even that heap, so each further try sends fewer requests.
        for requests in (500, 200, 100):
            with contextlib.suppress(Collected):
                return deed.allocated(pair, requests)
        return deed.allocated(pair, 50)

    return min(sample() for _ in range(3 if isinstance(deed, Request) else 1))
