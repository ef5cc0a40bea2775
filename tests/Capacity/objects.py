"""The kinds of objects that fill a server. Each is written and deleted in numbered batches of one transaction."""

import json

from Lab.calls import Refused

# The default of `limits.txn_max_ops`.
MAX_OPERATIONS = 128
# One byte, in base64.
VALUE = "eA=="


def delete_prefix(connection, prefix, advice):
    """Deletes as an operator would: with the history only if a refusal advises that, be it of the write or of the delete."""
    try:
        connection.call("DELETE", f"kv/{prefix}?recurse" + ("&purge" if "purge" in advice else ""))
    except Refused as refusal:
        if "purge" not in str(refusal):
            raise
        connection.call("DELETE", f"kv/{prefix}?recurse&purge")


class Keys:
    """Values lie outside the heap, so the names are what fills it."""

    batch_size = MAX_OPERATIONS

    def __init__(self, name_bytes=0):
        self.name_bytes = name_bytes

    def prepare(self, connection):
        pass

    def operation(self, key):
        return {"KV": {"Verb": "set", "Key": key, "Value": VALUE}}

    def operations(self, batch):
        return [self.operation(f"fill/{batch}/{each}".ljust(self.name_bytes, "k")) for each in range(self.batch_size)]

    def delete(self, connection, batch, advice):
        delete_prefix(connection, f"fill/{batch}/", advice)


class Values(Keys):
    """Values of 1 KiB also fill the cache of values."""

    def operation(self, key):
        return {"KV": {"Verb": "set", "Key": key, "Value": "eHh4" * 341}}


class Locks(Keys):
    def prepare(self, connection):
        connection.call("PUT", "catalog/register", {"Node": "holder", "Address": "192.0.2.1"})
        self.session = json.loads(connection.call("PUT", "session/create", {"Node": "holder", "NodeChecks": []}))["ID"]

    def operation(self, key):
        return {"KV": {"Verb": "lock", "Key": key, "Value": VALUE, "Session": self.session}}


class Instances:
    """A batch is a node with one instance of each service."""

    batch_size = MAX_OPERATIONS - 1

    def __init__(self, name_bytes=0):
        self.name_bytes = name_bytes

    def prepare(self, connection):
        pass

    def operations(self, batch):
        node = f"node-{batch}"
        ids = [f"i{batch}-{each}".ljust(self.name_bytes, "k") for each in range(self.batch_size)]
        services = [{"ID": name, "Service": f"s{each}", "Port": 1 + each} for each, name in enumerate(ids)]
        instances = [{"Service": {"Verb": "set", "Node": node, "Service": service}} for service in services]
        return [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "192.0.2.1"}}}, *instances]

    def delete(self, connection, batch, advice):
        connection.call("PUT", "catalog/deregister", {"Node": f"node-{batch}"})


KINDS = {"keys": Keys, "values": Values, "instances": Instances, "locks": Locks}
