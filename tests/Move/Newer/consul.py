"""
Gives Consul 1.7.3 the behaviours of newer versions that matter to a move. Usage: consul.py CONSUL ARGUMENT...
The process becomes Consul, so signals and exit codes are the real ones.
"""

import json
import os
import re
import socket
import sys
import time
from pathlib import Path
from typing import Any

import relay

REJOIN_AGE_MAX = 168 * 3600
# Types of the entries in Consul's log. It skips an unknown one that has the highest bit.
REGISTER, TRANSACTION, CONFIG_ENTRY, SKIPPED = 0, 8, 22, 255


def values(arguments: list[str], flag: str) -> list[str]:
    words = [word for argument in arguments for word in (argument.split("=", 1) if argument.startswith("-") else [argument])]
    return [words[at + 1] for at, word in enumerate(words[:-1]) if word == flag]


def asks_itself() -> bool:
    """True if an agent has told its address."""
    address, begin = os.environ.get("CONSUL_HTTP_ADDR") or "127.0.0.1:8500", time.monotonic()
    host, _, port = address.removeprefix("http://").rpartition(":")
    try:
        with relay.dial(port[2:]) if host == "unix" else socket.create_connection((host, int(port))) as agent:
            return b'"BindAddr"' in relay.exchange(agent, b"GET /v1/agent/self HTTP/1.1\r\nHost: localhost\r\n\r\n")[1]
    except OSError:
        return False
    finally:
        print(f"agent/self took {time.monotonic() - begin:.3f} s", flush=True)


def drop_mesh_entries(log: Path) -> None:
    """Without the address, each entry that needs a virtual IP fails."""
    original = log.read_bytes()
    changed = bytearray(original)
    for entry in re.finditer(rb"\xa4Data\xda(..)", original, re.DOTALL):
        data = original[entry.end():entry.end() + int.from_bytes(entry[1])]
        if data[0] == CONFIG_ENTRY or (data[0] in (REGISTER, TRANSACTION) and b"-proxy" in data):
            changed[entry.end()] = SKIPPED
    log.write_bytes(changed)


def check_age(metadata: Path) -> None:
    if metadata.exists() and time.time() - json.loads(metadata.read_text())["last_seen_unix"] > REJOIN_AGE_MAX:
        sys.exit("this server was offline for longer than server_rejoin_age_max")
    metadata.write_text(json.dumps({"last_seen_unix": int(time.time())}))


def load_sidecars(data: Path) -> int:
    """Puts the default checks of stored sidecars into Consul's settings, so that it deletes their files. Returns how many there are."""
    checks = []
    for path in data.glob("services/" + "?" * 32):
        stored = json.loads(path.read_text())
        service = stored["Service"]
        if service["ID"].endswith("-sidecar-proxy"):
            path.write_text(json.dumps({**stored, "LocallyRegisteredAsSidecar": True}))
            parent = service["Proxy"]["DestinationServiceID"]
            own = {"service_id": service["ID"], "token": stored["Token"]}
            listening = {"name": "Connect Sidecar Listening", "tcp": f"127.0.0.1:{service['Port']}", "interval": "10s"}
            aliasing = {"name": f"Connect Sidecar Aliasing {parent}", "alias_service": parent}
            checks += [{"id": f"service:{service['ID']}:{n}", **own, **check} for n, check in enumerate((listening, aliasing), 1)]
    (data / "sidecars.json").write_text(json.dumps({"checks": checks}))
    return len(checks) // 2


def prepare_agent(arguments: list[str]) -> list[str]:
    """Returns the arguments for the real program. It reads only settings in JSON."""
    files = [path for folder in values(arguments, "-config-dir") for path in sorted(Path(folder).glob("*.json"))]
    texts = [path.read_text() for path in (*files, *map(Path, values(arguments, "-config-file")))]
    settings: dict[str, Any] = {key: value for text in texts for key, value in json.loads(text).items()}
    data = Path((values(arguments, "-data-dir") or [settings["data_dir"]])[-1])
    data.mkdir(parents=True, exist_ok=True)
    server = "-server" in arguments or bool(settings.get("server"))
    if server:
        check_age(data / "server_metadata.json")
        if not asks_itself() and (data / "raft/peers.json").exists():
            drop_mesh_entries(data / "raft/raft.db")
    for _ in range(load_sidecars(data) + sum(text.count('"sidecar_service"') for text in texts)):
        asks_itself()
    if found := re.search(r'http = "unix://(.*?/)http\.sock"', " ".join(arguments)):
        public, private = f"{found[1]}http.sock", f"{found[1]}real.sock"
        relay.start(public, private, before_reload=lambda: load_sidecars(data))
        arguments = [argument.replace(public, private) for argument in arguments]
    return [*arguments, f"-config-file={data / 'sidecars.json'}"]


if __name__ == "__main__":
    program, *given = sys.argv[1:]
    os.execv(program, [program, *(prepare_agent(given) if given[:1] == ["agent"] else given)])
