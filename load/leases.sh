#!/usr/bin/env bash
# How fast leases are granted and renewed, and how long other writes wait while all of them expire at once. Needs python3.
#   load/leases.sh out/praetor [leases]
set -eu
address=127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).1
data=$(mktemp -d)
"$1" agent -server -bootstrap-expect=1 -data-dir="$data" -bind="$address" -client="$address" >/dev/null 2>&1 &
trap 'kill $!; wait; rm -rf "$data"' EXIT
until "$1" kv put -http-addr="$address:8500" -ttl=1s ready >/dev/null 2>&1; do kill -0 $!; sleep 0.2; done
python3 - "$address" "${2:-200000}" <<'END'
import http.client, socket, sys, time
address, count = sys.argv[1], int(sys.argv[2]) // 100 * 100
links = [socket.create_connection((address, 8500)) for _ in range(100)]
client = http.client.HTTPConnection(address, 8500)

def ask(method, path, body=None):
    client.request(method, '/v1/' + path, body)
    answer = client.getresponse()
    assert answer.status in (200, 404), answer.read()
    return answer.read()

def fill(what, ttl):
    begun = time.time()
    for first in range(0, count, len(links)):
        for i, link in enumerate(links):
            link.sendall(b'PUT /v1/kv/workers/%08d?ttl=%ds HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nv' % (first + i, ttl))
        for link in links:
            assert link.recv(4096).endswith(b'true')
    print(f'{what}: {count / (time.time() - begun):.0f} a second')
    return time.time() - begun

fill('granted', 3600)
fill('shortened', 3 + 2 * fill('renewed', 3600))
# A restore starts all leases at the same moment.
ask('PUT', 'snapshot', ask('GET', 'snapshot'))
while ask('GET', 'kv/workers/00000000'):
    time.sleep(0.005)
begun, waits = time.time(), []
while not waits or ask('GET', f'kv/workers/{count - 1:08}'):
    sent = time.time()
    ask('PUT', 'kv/other', str(sent))
    waits.append((time.time() - sent) * 1000)
print(f'{count} expired in {time.time() - begun:.2f} s; {len(waits)} other writes: median {sorted(waits)[len(waits) // 2]:.1f} ms, longest {max(waits):.1f} ms')
END
