"""The comparison with which each story with several servers ends."""

import io
import tarfile

from Lab.calls import Refused
from Lab.report import say, violation
from Lab.waits import insist


def demand_equal(servers):
    """The servers of one datacenter must have equal archives, and must find that themselves. Writes must pause now and then."""
    states = insist(states_at_one_index, servers)
    for server, state in zip(servers, states, strict=True):
        if state != states[0]:
            violation(f"the archives of {server.name} and {servers[0].name} differ at the same index")
    if len(servers) > 1:
        await_equal_verdicts(servers[0], [server.address for server in servers])
    say(f"{', '.join(server.name for server in servers)} have equal states")


def await_equal_verdicts(asked, addresses):
    """Waits until the servers with these addresses have compared a state that is no older than this call."""
    def look(index):
        peers = asked.get("operator/raft/configuration")["Servers"]
        ids = {peer["ID"] for peer in peers if peer["Address"].rpartition(":")[0].strip("[]") in addresses}
        verdicts = [each for each in asked.get("operator/state")["Servers"] if each["ID"] in ids]
        if len(verdicts) < len(addresses) or any(each["Status"] != "equal" or each["Index"] < index for each in verdicts):
            raise Refused(f"the servers are not found equal: {verdicts}")

    insist(look, insist(asked.get, "operator/state")["Index"])


def states_at_one_index(servers):
    states = [state_of(server) for server in servers]
    # The first record is the header, with the index.
    if len({state[:4 + state[0]] for state in states}) > 1:
        raise Refused("the servers' archives have different indexes")
    return states


def state_of(server):
    with tarfile.open(fileobj=io.BytesIO(server.call("GET", "snapshot?stale", raw=True))) as archive:
        return archive.extractfile("state.bin").read()
