"""The days pass in steps, and the years in leaps. The runbooks are followed when they are due."""

import os
import shutil
import time
from pathlib import Path

from cluster import DAY, HOUR, Cluster
from Lab.report import Abandoned, say
from Lab.waits import insist, overdue, until

# Less than the last tenth of a leaf's life, so each renewal must come in time.
STEP_SECONDS = 3 * HOUR


def live_through_days(cluster: Cluster, days: int) -> None:
    tell_usage(cluster)
    for _ in range(days * DAY // STEP_SECONDS):
        cluster.step(STEP_SECONDS)
        # A step ends the calls that are under way, so the renewals must finish before the next one.
        time.sleep(1)
        insist(cluster.try_all)
    tell_usage(cluster)
    cluster.stop()
    cluster.step(5 * DAY)
    cluster.start()
    recover(cluster, "five days switched off")


def live_through_years(cluster: Cluster) -> None:
    leap_to(cluster, 340)
    recover(cluster, "a leap")
    expect_finding(cluster, "The certificate of tls.internal_rpc expires")
    leap_to(cluster, 370)
    expect_finding(cluster, "The certificate of tls.internal_rpc expired")
    renew_servers(cluster)
    recover(cluster, "the late renewal of the servers' certificates")

    leap_to(cluster, 1830)
    expect_finding(cluster, "The CA of tls.internal_rpc expired")
    replace_ca(cluster)
    recover(cluster, "the late replacement of the CA")

    leap_to(cluster, 3630)
    renew_servers(cluster)
    recover(cluster, "a leap")
    expect_finding(cluster, "The CA of tls.internal_rpc expires")
    replace_ca(cluster)
    recover(cluster, "the replacement of the CA")
    leap_to(cluster, 3656)
    expect_finding(cluster, "The root certificate of the mesh expired")
    say(cluster.admin.cli("rotate", "mesh-ca").strip())
    recover(cluster, "the late replacement of the mesh's root")


def tell_usage(cluster: Cluster) -> None:
    for agent in cluster.agents:
        process = Path(f"/proc/{agent.process.pid}")
        files = len(os.listdir(process / "fd"))
        megabytes = int((process / "statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") >> 20
        backups = len(list(agent.data.glob("backups/*")))
        say(f"day {cluster.day}: {agent.name} has {files} open files, {megabytes} MiB and {backups} backups")


def leap_to(cluster: Cluster, day: int) -> None:
    """As if all hosts had been paused."""
    cluster.step((day - cluster.day) * DAY)
    time.sleep(2)


def recover(cluster: Cluster, event: str) -> None:
    """Gives the cluster five minutes of its own time to work again."""
    begun = time.monotonic()
    for _ in range(10):
        end = time.monotonic() + 5
        while (failure := cluster.failure()) and time.monotonic() < end:
            time.sleep(0.5)
        if not failure:
            say(f"day {cluster.day}: works after {event}")
            return
        cluster.step(30)
    overdue(begun, f"day {cluster.day}: broken after {event}: {failure}")
    raise Abandoned


def expect_finding(cluster: Cluster, text: str) -> None:
    until(f"the doctor says: {text}", lambda: any(text in finding["Text"] for finding in cluster.admin.findings("certificates")))
    say(f"day {cluster.day}: the doctor says: {text}")


def renew_servers(cluster: Cluster) -> None:
    say(cluster.admin.cli("tls", "cert", "renew").splitlines()[0])
    for server in cluster.servers:
        shutil.copy(f"cluster/servers/{server.address}/tls/server.pem", server.conf / "tls")


def replace_ca(cluster: Cluster) -> None:
    """The runbook's way for a CA that has expired."""
    for file in Path("cluster").glob("consul-agent-ca*.pem"):
        file.unlink()
    cluster.admin.cli("tls", "ca", "create")
    for file in Path().glob("consul-agent-ca*.pem"):
        shutil.move(file, "cluster")
    for bundle in [*Path("cluster").rglob("tls/ca.pem"), *(agent.conf / "tls/ca.pem" for agent in cluster.agents)]:
        bundle.write_text(bundle.read_text() + Path("cluster/consul-agent-ca.pem").read_text())
    for agent in cluster.agents:
        say(f"{agent.name}: {agent.cli('reload').strip()}")
    renew_servers(cluster)
