# shellcheck shell=bash
# The story of the eight applications (applications/README.md), for stories.sh. Each has a function, which runs in its namespace `space`.
: "${here:?}"

sidecars=${PRAETOR_SIDECARS:-true}
read -ra shapes <<<"${PRAETOR_SHAPES:-library poll market cafe ledger cache door watch}"

# in_pod POD COMMAND...
in_pod() { kubectl -n "$space" exec "$1" -c app -- "${@:2}"; }
pod_address() { kubectl -n "$space" get pods -l "workload=$1" -o 'jsonpath={.items[0].status.podIP}'; }
is_rolled_out() { kubectl -n "$space" get deployments,statefulsets -o name | xargs -n 1 kubectl -n "$space" rollout status --timeout=3m; }
restart_counts() { kubectl -n "$space" get pods -o json | jq '[.. | .restartCount? // empty] | add'; }

# prints TEXT COMMAND...: like `is`, but shows what came instead.
prints() { diff <(echo "$1") <("${@:2}"); }

# answers POD URL ANSWERS: 20 calls get these answers, and no other. The pod `outside` is this script, which has no sidecar.
answers() {
  if [ "$1" = outside ]; then
    prints "$3" python3 "$here/applications/chart/files/ask.py" "$2"
  else
    prints "$3" in_pod "$1" /app/ask.py "$2"
  fi
}

reaches() { eventually answers "$@"; }

# is_kept_out POD URL ANSWERS [REFUSAL]: the answers are those that it gets without sidecars.
is_kept_out() { if "$sidecars"; then answers "$1" "$2" "${4:-refused}"; else reaches "$1" "$2" "$3"; fi; }
fails_in_mesh() { if "$sidecars"; then fails "$@"; else "$@"; fi; }

has_versions_apart() {
  reaches deploy/page http://opinions:8080/ 'opinions-v1:8080 opinions-v2:8080'
  reaches deploy/page http://opinions-v1:8080/ opinions-v1:8080
  reaches deploy/page http://opinions-v2:8080/ opinions-v2:8080
}

library() {
  check "a chain of calls makes a page" reaches deploy/page http://page:8080/page 'page:8080(summary:8080,opinions-v2:8080(stars:8080))'
  check "each Service leads to its own versions" has_versions_apart
  check "a call without an intention is refused" is_kept_out deploy/page http://stars:8080/ stars:8080
  check "the versions get the protocol http" write_entry 'Kind = "service-defaults", Name = "opinions--library", Protocol = "http"'
  sleep 2
  check "each Service still leads to its own" has_versions_apart
}

poll() {
  check "the bot's call goes on over gRPC" reaches deploy/bot http://web/page 'web:8080(choices:8080,tally:8080)'
  check "the port for metrics is another" reaches deploy/web http://tally:8801/ tally:8801
  check "the bot cannot call over gRPC" is_kept_out deploy/bot grpc://tally:8080 tally:8080
  check "nor read the metrics" is_kept_out deploy/bot http://tally:8801/ tally:8801
}

market() {
  check "the front calls over gRPC" reaches deploy/shopper http://front/page 'front:8080(basket:7070,mail:8080)'
  check "its second Service leads there, too" reaches deploy/shopper http://front-public/ front:8080
  check "Redis answers on the account default" eventually prints PONG in_pod deploy/basket redis-cli -h baskets ping
  check "but not to the front" fails_in_mesh in_pod deploy/front redis-cli -h baskets ping
}

cafe() {
  check "nginx leads to the site" reaches deploy/guest http://proxy/ site:3000
  check "and to the orders, whose database speaks first" reaches deploy/guest http://proxy/api/page 'orders:8080(menu:5432)'
  check "another path is forbidden" is_kept_out deploy/guest http://proxy/api/admin orders:8080 status-403
  check "the guest cannot call the database" is_kept_out deploy/guest tcp://menu:5432 menu:5432
}

# sql POD HOST STATEMENT
sql() { in_pod "$1" env "PGPASSWORD=${password:-right}" PGCONNECT_TIMEOUT=10 psql -h "$2" -U postgres -Atc "$3"; }

# Each has a connection of its own. A replica would refuse it.
# shellcheck disable=SC2016  # the pod expands it
insert_rows() {
  eventually sql deploy/client primary 'CREATE TABLE IF NOT EXISTS rows (number int)'
  in_pod deploy/client env PGPASSWORD=right \
    sh -ec 'for n in $(seq 20); do psql -h primary -U postgres -c "INSERT INTO rows VALUES ($n)"; done'
}

stranger_cannot_query() {
  local host
  for host in primary replica primary-0.primary-pods "$(pod_address primary)" "$(pod_address replica)"; do
    fails_in_mesh sql deploy/stranger "$host" 'SELECT 1'
  done
}

trust_callers() {
  kubectl -n ledger patch statefulset primary \
    -p '{"spec": {"template": {"metadata": {"annotations": {"consul.hashicorp.com/connect-caller-is-localhost": "true"}}}}}'
  is_rolled_out
}

ledger() {
  check "20 INSERTs reach the primary" insert_rows
  check "the replica has them" eventually prints '20|t' sql deploy/client replica 'SELECT count(*), pg_is_in_recovery() FROM rows'
  check "it follows by a stream" prints streaming sql deploy/client primary-0.primary-pods 'SELECT state FROM pg_stat_replication'
  password=wrong check "a wrong password is refused" says 'password authentication failed' sql deploy/client primary 'SELECT 1'
  check "a denied pod gets nowhere, by Service or by address" stranger_cannot_query
  "$sidecars" || return 0
  check "an annotation makes callers localhost" trust_callers
  password=wrong check "then the wrong password passes" eventually prints 1 sql deploy/client primary 'SELECT 1'
}

# redis POD HOST ARGUMENT...
redis() { in_pod "$1" env REDISCLI_AUTH=right redis-cli -e -h "${@:2}"; }
sentinel() { in_pod "$1" redis-cli -e -p 26379 -h "${@:2}"; }
master() { sentinel deploy/client store sentinel get-master-addr-by-name main | sed -n 's/\.cache\.svc.*//p'; }
has_new_master() { [[ $(master) == store-[12].store-pods ]]; }

# Each Sentinel knows both replicas and both other Sentinels.
is_watched() {
  local number
  for number in 0 1 2; do
    says 'slaves=2,sentinels=3' sentinel deploy/client "store-$number.store-pods" info sentinel || return 1
  done
}

# replicates VALUE: all three pods get what is written to the master.
replicates() {
  local number
  eventually writes_to_master "$1"
  for number in 0 1 2; do eventually prints "$1" redis deploy/client "store-$number.store-pods" get color; done
}
writes_to_master() { redis deploy/client "$(master)" set color "$1"; }

stranger_cannot_ping() {
  local host
  for host in store store-1.store-pods "$(pod_address store)"; do
    fails_in_mesh redis deploy/stranger "$host" ping
    fails_in_mesh sentinel deploy/stranger "$host" ping
  done
}

replace_first_store() { kubectl -n cache delete pod store-0 --grace-period=1 && is_rolled_out; }

cache() {
  check "the Sentinels find all pods" eventually is_watched
  check "Redis replicates" replicates blue
  check "a denied pod gets nowhere, by Service or by address" stranger_cannot_ping
  check "the master hangs" redis store-0 127.0.0.1 debug sleep 15
  check "the Sentinels have chosen another" eventually has_new_master
  check "the old one follows it" replicates green
  check "its pod is replaced" replace_first_store
  check "and follows from its new address" replicates red
}

door() {
  local address node_port
  address=$(cluster_ip -n door controller)
  node_port=$(kubectl -n door get pods -l app=controller -o 'jsonpath={..hostIP}')
  node_port+=:$(kubectl -n door get service controller -o 'jsonpath={.spec.ports[1].nodePort}')
  check "a visitor reaches the port 80" reaches outside "http://$address/" controller:80
  check "and 443, at the node" reaches outside "https://$node_port/" controller:443
  check "the webhook answers outside the mesh" reaches outside "https://$(cluster_ip -n door admission)/" controller:8443
  check "nginx calls the addresses of pods" reaches outside "https://$address/site" site:8080
  check "a pod of the mesh reaches the port 443" reaches deploy/site https://controller/ controller:443
  check "a visitor cannot pass by the controller" is_kept_out outside "http://$(pod_address site):8080/" site:8080
  check "nor reach its other port" is_kept_out outside "http://$(pod_address controller):10254/" controller:10254
}

# Prints each port that Prometheus has scraped, and who has answered there.
scraped() {
  in_pod deploy/dashboard curl -sSf -m 10 'http://collector:9090/api/v1/query?query=answer' |
    jq -r '[.data.result[].metric | "\(.instance | sub(".*:"; ""))=\(.from)"] | sort | join(" ")'
}

has_one_answer() { [[ $(in_pod "$1" /app/ask.py "$2") =~ ^alerts-[01]:9093$ ]]; }

make_permissive() {
  write_entry 'Kind = "mesh", AllowEnablingPermissiveMutualTLS = true'
  write_entry "Kind = \"service-defaults\", Name = \"$1\", MutualTLSMode = \"permissive\""
}

watch() {
  local wanted='8080=alerts-0:8080 8080=alerts-1:8080 8080=collector-0:8080 8443=exporter:8443'
  wanted+=' 9093=alerts-0:9093 9093=alerts-1:9093 9100=machine:9100 9443=exporter:9443'
  check "Prometheus scrapes each port of each pod" eventually prints "$wanted" scraped
  check "a pod calls its peer" reaches alerts-0 tcp://alerts-1.alerts-pods:9094 alerts-1:9094
  check "a Service with affinity leads to one pod" has_one_answer collector-0 http://alerts:9093/
  check "a port on loopback stays closed" answers collector-0 "http://$(pod_address exporter):8081/" refused
  check "the dashboard cannot scrape" is_kept_out deploy/dashboard http://alerts-0.alerts-pods:8080/ alerts-0:8080
  check "the exporter becomes permissive" make_permissive exporter--watch
  check "a caller outside reaches it with its own TLS" reaches outside "https://$(pod_address exporter):9443/" exporter:9443
  check "but not its port on loopback" answers outside "http://$(pod_address exporter):8081/" refused
}

add_application() {
  add_namespace "$space"
  helm -n "$space" install "$space" "$here/applications/chart" -f "$here/applications/shapes/$space.yaml" --set "sidecars=$sidecars"
  is_rolled_out || { kubectl -n "$space" get pods; return 1; }
}

applications() {
  local space
  install --set server.replicas=1 -f "$here/applications/intentions.yaml"
  for space in "${shapes[@]}"; do
    check "$space: its pods are ready" add_application
    "$space"
    check "no container has restarted" prints 0 restart_counts
    check "the doctor finds nothing" eventually inside praetor doctor
    kubectl delete namespace "$space" --wait=false >/dev/null
  done
}
