#!/usr/bin/env bash
# Praetor in front of a real Consul whose unit restricts its clients. Needs PRAETOR_BINARY and CONSUL_BINARY.
consul=$CONSUL_BINARY
# shellcheck source=tests/Neighbours/common.sh
. "$(dirname "$0")/../Neighbours/common.sh"
ip address add 10.7.0.1/24 dev lo
ip address add 10.7.0.2/24 dev lo
ip address add 10.8.0.1/24 dev lo

"$consul" tls ca create >/dev/null
"$consul" tls cert create -server -additional-ipaddress=10.7.0.1 >/dev/null
"$consul" tls cert create -cli >/dev/null
mkdir server.d
cat >server.d/consul.hcl <<END
server = true, bootstrap = true, node_name = "server", data_dir = "server", disable_update_check = true, pid_file = "pid"
bind_addr = "{{ GetAllInterfaces | include \"network\" \"10.7.0.0/24\" | limit 1 | attr \"address\" }}"
addresses { http = "unix://$PWD/public.sock", https = "10.7.0.1", dns = "10.7.0.1" }, ports { https = 8501 }
ca_file = "consul-agent-ca.pem", cert_file = "dc1-server-consul-0.pem", key_file = "dc1-server-consul-0-key.pem"
verify_incoming = true, verify_outgoing = true, auto_encrypt { allow_tls = true }, connect { enabled = true }
http_config { allow_write_http_from = ["10.7.0.0/24"] }, limits { http_max_conns_per_client = 400 }
performance { raft_multiplier = 1, leave_drain_time = "1ms" }
acl { $acl, tokens { master = "$management", default = "$management" } }
watches = [{ type = "key", key = "watched", args = ["sh", "-c", "cat > watched"] }]
END
PRAETOR_MOVE_FROM=$consul "$PRAETOR_BINARY" agent -config-dir=server.d >server.log 2>&1 &
front=$!

# https PATH [CURL_OPTION...]: asks the server with a client certificate.
https() {
  curl -sS --fail-with-body -m 60 --cacert consul-agent-ca.pem --cert dc1-cli-consul-0.pem --key dc1-cli-consul-0-key.pem \
    "https://10.7.0.1:8501/v1/$1" "${@:2}"
}
says() { "${@:2}" 2>&1 | grep -F -- "$1"; }
refuses() { { "${@:2}" 2>&1 || true; } | grep -E -- "$1"; }
self() { https agent/self | jq -e ".DebugConfig | $1"; }
ask_dns() { dig +tries=1 -p 8600 @10.7.0.1 "$@"; }
ports_of() { ss -Hlntp | grep "pid=$1," | awk '{ print $4 }' | sort | xargs; }

check "a write passes TLS and allow_write_http_from" eventually https kv/watched -X PUT -d one
check "also over HTTP/1.1" https kv/a --http1.1 -X PUT -d 1
check "a write from another address is refused" refuses 'Access is restricted' https kv/a --interface 10.8.0.1 -X PUT -d 2
check "a read from there is answered" says 1 https 'kv/a?raw' --interface 10.8.0.1
check "a caller without a certificate is refused" refuses 'certificate' curl -sS --cacert consul-agent-ca.pem https://10.7.0.1:8501/v1/kv/a
check "the caller's token counts" refuses 'ACL not found' https kv/a -H 'X-Consul-Token: 11111111-1111-1111-1111-111111111111'
check "the Unix socket answers" says 1 curl -sS --unix-socket public.sock 'http://localhost/v1/kv/a?raw'
check "Consul's own watch runs" eventually grep b25l watched

child=$(pgrep -P "$front")
only_dns_is_new() { [[ $(ports_of "$child") =~ ^10.7.0.1:8300\ 10.7.0.1:8301\ 10.7.0.1:8302\ 127.0.0.1:[0-9]+$ ]]; }
check "Consul has no TCP port for HTTP" only_dns_is_new
check "no other user reaches its socket" refuses "connect" \
  setpriv --reuid=65534 curl -sS --unix-socket server/praetor-move/http.sock http://localhost/v1/kv/a
check "agent/self tells the public listeners" self \
  '.HTTPSAddrs == ["tcp://10.7.0.1:8501"] and .HTTPSPort == 8501 and .DNSPort == 8600 and .HTTPMaxConnsPerClient == 400'
check "the pid file names the front" grep -x "$front" pid

many_waits() {
  local index
  index=$(https kv/a | jq .[0].ModifyIndex)
  curl -sS --no-progress-meter --unix-socket public.sock -Z --parallel-immediate --parallel-max 300 \
    "http://localhost/v1/kv/a?raw&index=$index&wait=3s&n=[1-300]" | tr -cd 1 | wc -c | grep -x 300
}
check "300 blocking queries do not meet Consul's limit for one address" many_waits
snapshot_returns() {
  for key in $(seq 12); do head -c 400000 /dev/urandom | https "kv/large/$key" -X PUT --data-binary @-; done
  https kv/large/1?raw >before
  https snapshot >snap
  https kv/large?recurse -X DELETE
  https snapshot -T snap
  https kv/large/1?raw | cmp before
}
check "a snapshot of 5 MB goes out and back" snapshot_returns
check "a value that is too large gets Consul's refusal" refuses 'too large|exceeds' https kv/huge -T snap
https 'agent/monitor?loglevel=debug' -N >monitored 2>&1 &
is_monitored() { https kv/a >/dev/null && grep 'url=/v1/kv/a' monitored; }
check "the monitor streams" eventually is_monitored
kill $!

for number in $(seq 1 40); do
  https catalog/register -X PUT -d "{\"Node\": \"n$number\", \"Address\": \"10.7.0.$((number + 1))\", \"Service\": {\"Service\": \"web\"}}"
  https coordinate/update -X PUT \
    -d "{\"Node\": \"n$number\", \"Coord\": {\"Vec\": [$number,0,0,0,0,0,0,0], \"Error\": 1, \"Adjustment\": 0, \"Height\": 0.001}}"
done >/dev/null
https query -d '{"Name": "near", "Service": {"Service": "web", "Near": "_ip"}}' >/dev/null
records() { [ "$(ask_dns +short web.service.consul "${@:2}" | wc -l)" = "$1" ]; }
check "plain UDP gives 3 records" records 3 +noedns
check "EDNS gives all" records 40 +bufsize=4096
check "TCP gives all" records 40 +tcp
is_nearest() { for _ in $(seq 10); do "$@" | sed -n 1p | grep -x 10.7.0.2 || return; done; }
near_by_http() { https query/near/execute --interface 10.7.0.2 | jq -r '.Nodes[].Node.Address'; }
check "HTTP sorts by the caller's address" eventually is_nearest near_by_http
for form in +noedns +edns +tcp; do
  check "so does DNS with $form" is_nearest ask_dns +short -b 10.7.0.2 "$form" near.query.consul
done

"$consul" tls cert create -server -additional-ipaddress=10.7.0.1 -additional-dnsname=renewed >/dev/null
echo 'cert_file = "dc1-server-consul-1.pem", key_file = "dc1-server-consul-1-key.pem", service { name = "added" }' >server.d/later.hcl
check "a reload passes" https agent/reload -X PUT
check "Consul has reloaded" says added https agent/services
check "so has the front" https status/leader --connect-to renewed:8501:10.7.0.1:8501 https://renewed:8501/v1/status/leader
echo 'service { name = "hung-up" }' >server.d/signal.hcl
kill -HUP "$front"
check "SIGHUP reloads, too" eventually says hung-up https agent/services

PRAETOR_MOVE_FROM=$consul "$PRAETOR_BINARY" agent -node=client -bind=10.7.0.2 -data-dir=client -retry-join=10.7.0.1 -hcl="
  disable_update_check = true, ca_file = \"consul-agent-ca.pem\", verify_outgoing = true, auto_encrypt { tls = true }
  ports { https = 8501 }, acl { $acl, tokens { agent = \"$management\" } }" >client.log 2>&1 &
client=$!
check "a client with auto_encrypt starts" eventually api PUT kv/b 1
api GET connect/ca/roots | jq -r '.Roots[].RootCert' >mesh-ca.pem
check "its HTTPS has the certificate of Consul's servers" curl -sS --cacert mesh-ca.pem https://localhost:8501/v1/status/leader
api PUT agent/leave
wait "$client"
echo "ok      leave ends the front with 0"

kill -STOP "$child"
check "a Consul that hangs is logged" eventually grep 'Consul does not answer' server.log
kill -CONT "$child"
check "and so is its return" eventually grep 'Consul answers again' server.log
disown "$front"
kill -KILL "$front"
check "Consul ends with a crashed front" eventually test ! -e "/proc/$child/exe"
