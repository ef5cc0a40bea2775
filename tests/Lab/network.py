"""The addresses and links of the lab. All hosts are on one bridge, and the driver's own namespace is the hub."""

HUB_NUMBER = 1
NUMBERS = range(1, 32)
IP_VERSIONS = (4, 6)


def address_of(number, ip_version):
    return f"10.77.0.{number}" if ip_version == 4 else f"fd77::{number:x}"


def mac_of(number):
    return f"02:00:00:00:00:{number:02x}"


def link_setup(device, number, ip_versions):
    """Returns a batch for `ip`. Neighbours are permanent, because all namespaces of a machine share 1,024 learned entries."""
    lines = ["link set lo up", f"link set {device} address {mac_of(number)} addrgenmode none"]
    # Sends single packets as on a wire. Otherwise a fault would see and drop batches of up to 64 KiB.
    lines.append(f"link set {device} gso_max_segs 1 up")
    for version in ip_versions:
        prefix = "24" if version == 4 else "64 nodad"
        lines.append(f"address add {address_of(number, version)}/{prefix} dev {device}")
        lines += [f"neighbour add {address_of(other, version)} lladdr {mac_of(other)} dev {device}" for other in NUMBERS if other != number]
    return "\n".join(lines) + "\n"
