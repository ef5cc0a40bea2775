#!/usr/bin/env bash
# The chart in the cluster of kube-up.sh, in whose network it runs (README.md). Usage: stories.sh STORY
set -euo pipefail
# A story is the first process of a namespace, so all that it starts ends with it.
[ $$ = 1 ] || exec unshare --pid --fork --kill-child --mount-proc bash "$0" "${1:?name a story}"
here=$(dirname "$(realpath "$0")")
api=$here/../../api
# shellcheck source=SCRIPTDIR/../Neighbours/checks.sh
source "$here/../Neighbours/checks.sh"
# shellcheck source=SCRIPTDIR/../Neighbours/reader.sh
source "$here/../Neighbours/reader.sh"

work=$(mktemp -d)
mkdir "$work/bin"
ln -s "$PRAETOR_BINARY" "$work/bin/praetor"
cp "$KUBECONFIG" "$work/kubeconfig"
unset http_proxy https_proxy all_proxy HTTP_PROXY HTTPS_PROXY ALL_PROXY
export PATH=$work/bin:$PATH KUBECONFIG=$work/kubeconfig chart=$api/Packaging/Helm image=localhost/praetor PYTHONDONTWRITEBYTECODE=1
# Over WebSocket, `kubectl exec` now and then prints "Unknown stream id", which no guide shows.
export KUBECTL_REMOTE_COMMAND_WEBSOCKETS=false
show_cluster() { kubectl get pods -A -o wide; kubectl logs -l app.kubernetes.io/name=praetor --prefix --tail=12; }
trap '[ $? = 0 ] || show_cluster; rm -rf "$work"' EXIT

# shellcheck source=SCRIPTDIR/second-day.sh
source "$here/second-day.sh"
# shellcheck source=SCRIPTDIR/mesh.sh
source "$here/mesh.sh"
# shellcheck source=SCRIPTDIR/mesh-adoption.sh
source "$here/mesh-adoption.sh"
# shellcheck source=SCRIPTDIR/mesh-upgrade.sh
source "$here/mesh-upgrade.sh"
# shellcheck source=SCRIPTDIR/applications.sh
source "$here/applications.sh"
# shellcheck source=SCRIPTDIR/generated.sh
source "$here/generated.sh"

is_read() { [[ $1 =~ nslookup|list-peers|(app|outside)\ --\ curl|praetor\ (doctor|catalog|migrate|connect\ explain) ]]; }
is() { [ "$("${@:2}")" = "$1" ]; }
fails() { ! "$@"; }
inside() { kubectl exec svc/praetor -- "$@"; }
upgrade() { helm upgrade praetor "$chart" --wait --timeout 5m --reset-then-reuse-values --set "image.repository=$image" "$@"; }
says() { grep -F -- "$1" <<<"$("${@:2}" 2>&1)"; }
finds() { grep -F "$1" <<<"$(inside praetor doctor | tr -s ' \n' ' ')"; }

has_voters() {
  inside praetor operator raft list-peers | awk -v n="$1" '$5 == "true" { voters++ } END { exit voters != n || NR != n + 1 }' &&
    inside praetor operator autopilot get-config | grep -x "MinQuorum = $1" &&
    is "$1 $1" kubectl get statefulset praetor-server -o 'jsonpath={.status.readyReplicas} {.status.replicas}'
}

# Removes what the last story has left in the cluster.
begin() {
  printf '\n== %s\n' "$1"
  remove_all
  cd "$work"
}

remove_all() {
  local name namespace
  helm list -A -o json | jq -r '.[] | "\(.name) \(.namespace)"' |
    while read -r name namespace; do helm -n "$namespace" uninstall "$name" >/dev/null; done
  # A firewall needs its time to take its rules off the nodes.
  kubectl delete daemonsets -A -l app=firewall --cascade=foreground >/dev/null
  kubectl delete deployments,statefulsets,jobs --all -A >/dev/null
  kubectl delete pods --all -A --force >/dev/null 2>&1
  kubectl delete namespace praetor consul shop bank --ignore-not-found >/dev/null
  kubectl delete namespace -l story >/dev/null
  # A release that kubectl has applied is unknown to Helm.
  kubectl delete clusterroles,clusterrolebindings,mutatingadmissionpolicies,mutatingadmissionpolicybindings \
    -l app.kubernetes.io/name=praetor >/dev/null
  kubectl uncordon -l kubernetes.io/os=linux >/dev/null
}

install() {
  follow kubernetes Secrets
  kubectl label namespace praetor pod-security.kubernetes.io/enforce=restricted >/dev/null
  local began=$SECONDS
  if [ $# = 0 ]; then follow kubernetes Install; else check "helm install, with other values" upgrade --install "$@"; fi
  echo "        $((SECONDS - began)) s"
}

start_writes() {
  touch writing
  python3 "$here/writes.py" write >writes &
  writer=$!
  more_writes
}

has_writes() { [ "$(grep -c '^ok' writes)" -ge "$1" ]; }
more_writes() { eventually has_writes $(($(grep -c '^ok' writes || true) + 10)); }
failed_writes() { grep -c '^failed' writes || true; }

# planned VOTERS COMMAND...: no write may fail from the start of the command until all voters are back.
planned() {
  local before
  before=$(failed_writes)
  "${@:2}"
  eventually has_voters "$1"
  more_writes
  is "$before" failed_writes || { grep '^failed' writes | tail -n 5; return 1; }
}

unplanned() { "$@" && eventually has_voters 3 && more_writes; }

stop_writes() {
  rm writing
  wait "$writer"
  check "none of $(grep -c '^ok' writes) acknowledged writes is lost; $(failed_writes) have failed" python3 "$here/writes.py" verify
}

roll() { kubectl rollout restart statefulset praetor-server && kubectl rollout status statefulset praetor-server --timeout=5m; }

lose_volumes() {
  kubectl delete pvc --wait=false "${@/#/data-praetor-server-}"
  kubectl delete pod --grace-period=1 "${@/#/praetor-server-}"
}

drain_leader() {
  local leader node
  leader=$(inside praetor operator raft list-peers | awk '$4 == "leader" { print $1 }')
  node=$(kubectl get pod "$leader" -o 'jsonpath={.spec.nodeName}')
  kubectl drain "$node" --delete-emptydir-data --ignore-daemonsets --timeout=2m
  # The budget keeps the other two.
  fails kubectl create --raw "/api/v1/namespaces/praetor/pods/${other:=praetor-server-$(((${leader##*-} + 1) % 3))}/eviction" -f - \
    <<<"{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$other\"}}"
  more_writes
  kubectl uncordon "$node"
}

# Secrets with other names and keys, whose values end with a line break.
use_own_secrets() {
  cp cluster/management.token mine
  praetor keygen >key
  kubectl create secret generic own --from-file=mine --from-file=key
  upgrade --install \
    --set secrets.managementToken.name=own,secrets.managementToken.key=mine,secrets.gossipKey.name=own,secrets.gossipKey.key=key
}

changes() {
  follow kubernetes Secrets
  check "helm install, with Secrets of the user" use_own_secrets
  start_writes
  check "a rolling restart" planned 3 roll
  check "the node of the leader is drained" planned 3 drain_leader
  for replicas in 5 3 1 3; do check "$replicas replicas" planned "$replicas" upgrade --set "server.replicas=$replicas"; done
  check "all pods are deleted" unplanned kubectl delete pods --all
  check "a volume is lost" unplanned lose_volumes 0
  check "no replicas" upgrade --set server.replicas=0
  check "all pods end" kubectl wait --for=delete pods --all --timeout=2m
  check "three replicas again" unplanned upgrade --set server.replicas=3
  stop_writes
}

has_login_tokens() { is "$1" grep -c '"AuthMethod": "pods"' <<<"$(inside praetor acl token list -format=json)"; }
at_server() {
  curl -sSf --cacert cluster/consul-agent-ca.pem -H "X-Consul-Token: $(<cluster/management.token)" \
    --connect-to "::$(cluster_ip praetor):" "https://localhost:8501/v1/$1" "${@:2}"
}
cluster_ip() { kubectl get service "$@" -o 'jsonpath={.spec.clusterIP}'; }
ask_client() { curl -sSf -H "X-Consul-Token: $(<cluster/management.token)" "http://10.200.0.13:8500/v1/$1" "${@:2}"; }
client_resolves() { grep 10.244 <<<"$(dig +short @10.200.0.13 -p 8600 web-shop.service.consul)"; }

guide() {
  install
  follow kubernetes Connect Use DNS Services Logins
  check "the pod has a token" has_login_tokens 1
  check "the pod ends" kubectl -n shop delete pod job --grace-period=1
  check "its token ends" eventually has_login_tokens 0
  follow kubernetes Backups Upgrade Scale Certificates Lost
  check "two volumes are lost" lose_volumes 1 2
  follow kubernetes Recover
  check "the doctor finds nothing" eventually inside praetor doctor
  kubectl label namespace praetor pod-security.kubernetes.io/enforce- >/dev/null
  check "client agents become ready" upgrade --set client.enabled=true
  check "one answers at its node" is blue ask_client 'kv/color?raw'
  check "also over DNS" eventually client_resolves
}

# A second release of the same name, whose client agents join the servers of the first, and sync to the same node.
namesake() {
  kubectl create namespace consul
  sed 's/namespace: .*/namespace: consul/' cluster/manifests/*.yaml | sed 's/^apiVersion/---\n&/' | kubectl apply -f -
  upgrade --install -n consul --set 'server.enabled=false,client.enabled=true,client.join={praetor-server.praetor.svc}' \
    --set-json 'patch={"DaemonSet/client": {"spec": {"template": {"spec": {"nodeName": "node5"}}}}}'
}

namesake_finds() {
  grep -F "$1" <<<"$(CONSUL_HTTP_TOKEN_FILE=cluster/management.token praetor doctor -http-addr=10.200.0.15:8500)"
}

sync() {
  install
  python3 "$here/sync.py"
  check "the right to watch slices is taken" \
    kubectl patch clusterrole praetor:praetor:praetor --type=json -p '[{"op": "remove", "path": "/rules/2/verbs/1"}]'
  check "the API server restarts" "$here/kube-up.sh" crash
  check "the doctor names the missing right" eventually finds 'endpointslices.discovery.k8s.io is forbidden'
  check "so does a gauge" eventually says 'consul_kubernetes_duty_failing{duty="sync"} 1' at_server 'agent/metrics?format=prometheus'
  check "the rights return" upgrade --force-conflicts
  check "the finding ends" eventually inside praetor doctor
  check "an annotation is wrong" kubectl -n shop annotate service s0 consul.hashicorp.com/service-port=none
  check "a name is taken" kubectl -n shop annotate service probe consul.hashicorp.com/service-name=s1-shop
  check "the doctor names the first" eventually finds 'shop/s0: the annotation'
  check "and the second" eventually finds 'shop/probe and shop/s1 share the name'
  check "a release with the same name is installed" namesake
  check "its doctor names the owner of the node" eventually namesake_finds 'belongs to the sync of'
  check "all instances are still those of the start" python3 "$here/sync.py" verify
  helm -n consul uninstall praetor >/dev/null
}

# The chart and the image of the last release, with values that it has offered.
# shellcheck disable=SC2016  # the kubelet expands it
previous() {
  chart=$PRAETOR_PREVIOUS_CHART install --set image.tag=previous \
    --set-json 'patch={"ConfigMap/server": {"data": {"more.json": "{\"node_meta\": {\"patched\": \"yes\"}}"}},
      "StatefulSet/server": {"spec": {"template": {"spec": {"containers": [{"name": "praetor",
        "args": ["-hcl=kubernetes { stateful_set_pod = \"praetor/$(POD_NAME)\" }", "-config-file=/consul/chart/more.json"]}]}}}}}'
  check "three servers vote" eventually has_voters 3
  check "a Service has two pods" add_web
  check "the sync runs" eventually has_web 2
  local instances
  instances=$(created_web)
  start_writes
  check "the upgrade" planned 3 helm upgrade praetor "$chart" --wait --reuse-values --set image.tag=
  stop_writes
  check "the sync has removed no instance" is "$instances" created_web
  check "it follows a change" kubectl -n shop scale deployment web --replicas=3
  check "to the catalog" eventually has_web 3
  check "the patches still work" says praetor-server-0 inside praetor catalog nodes -node-meta=patched=yes
  check "the doctor finds nothing" eventually inside praetor doctor
  check "the way back" helm rollback praetor --wait --timeout 5m
  check "keeps the sync" kubectl -n shop scale deployment web --replicas=1
  check "at work" eventually has_web 1
}

created_web() { at_server catalog/service/web-shop | jq -c 'map(.CreateIndex)'; }

migrate() {
  check "Consul runs, with the names of HashiCorp's chart" bash "$here/old-release.sh"
  install --set sync.enabled=false
  follow kubernetes Connect Migrate
  check "its key has arrived" is blue inside praetor kv get color
}

begin "$1"
"$1"
