# shellcheck shell=bash
# The stories of restores, outages and hosts outside the cluster, for stories.sh.
: "${chart:?}" "${image:?}" "${work:?}"

add_web() {
  kubectl create namespace shop
  kubectl -n shop create deployment web --image=localhost/pause:1 --replicas=2
  kubectl -n shop expose deployment web --port=80
}

# has_web COUNT [NODE]: the catalog has exactly the pods of web, all on that node.
has_web() {
  local pods
  pods=$(kubectl -n shop get pods -l app=web -o json |
    jq -r --arg node "${2:-k8s-sync}" '.items[] | select(.metadata.deletionTimestamp | not) | "\($node) \(.status.podIP)"' | sort)
  [ "$(wc -l <<<"$pods")" = "$1" ] &&
    diff - <(at_server 'health/service/web-shop?passing' | jq -r '.[] | "\(.Node.Node) \(.Service.Address)"' | sort) <<<"$pods"
}

resolves_web() { grep 10.244 <<<"$(dig +short +time=4 +tries=1 "@$1" "${@:2}" web-shop.service.consul)"; }
save() { at_server snapshot -o backup.snap; }
restore() { at_server snapshot -X PUT --data-binary @backup.snap; }
token_works() { kubectl exec svc/praetor -- praetor acl token read -self "-token=$1"; }
secret_of() { kubectl get secret praetor-secrets -o "jsonpath={.data.$1}" | base64 -d; }

delete_replaced_token() {
  inside praetor acl token delete "-id=$(grep -oE '[0-9a-f-]{36}' <<<"$(inside praetor doctor -format=json)" | head -n 1)"
}

# The same Secrets, for a release of another name in another namespace. Its Service has the old name, which the certificate has.
install_elsewhere() {
  kubectl create namespace consul
  kubectl config set-context --current --namespace=consul
  sed -e 's/namespace: .*/namespace: consul/' -e 's/name: praetor-/name: other-/' -e 's/^apiVersion/---\n&/' cluster/manifests/*.yaml |
    kubectl apply -f -
  helm install other "$chart" --wait --set "image.repository=$image,sync.node_name=k8s-prod" \
    --set-json 'patch={"Service/http": {"metadata": {"name": "praetor"}}}'
}

restores() {
  local old
  install
  check "a Service has two pods" add_web
  check "they are synced" eventually has_web 2
  check "a backup" save
  old=$(secret_of dns-token)
  follow kubernetes Replace
  check "the old token is refused" fails token_works "$old"
  check "the backup is restored" restore
  check "DNS answers, with the new token" eventually resolves_web "$(cluster_ip praetor-dns)"
  check "the doctor names the old one" eventually finds 'Secret has replaced still works'
  check "its remedy is carried out" delete_replaced_token
  check "the old token is refused" fails token_works "$old"
  check "the doctor finds nothing" eventually inside praetor doctor

  check "the sync gets another node" upgrade --set sync.node_name=k8s-prod
  check "all instances have moved there" eventually has_web 2 k8s-prod
  check "the doctor finds nothing" eventually inside praetor doctor

  check "a backup" save
  check "the cluster is lost" remove_all
  check "a release with another name is installed" install_elsewhere
  check "the Service has other pods" add_web
  check "the backup is restored" restore
  check "the catalog has the new pods, and none of the lost" eventually has_web 2 k8s-prod
  check "it follows a change" kubectl -n shop scale deployment web --replicas=3
  check "to the catalog" eventually has_web 3 k8s-prod
}

restarts_of() { kubectl get pod "$1" -o 'jsonpath={.status.containerStatuses[0].restartCount}'; }
has_typo_stopped() { says log_levle kubectl logs praetor-server-2; }
has_new_files() { says log_levle kubectl get configmap praetor-server -o yaml && sleep 25; }
crash_first() { kubectl exec praetor-server-0 -- killall -KILL consul || true; }
has_no_ready_server() { is '' kubectl get statefulset praetor-server -o 'jsonpath={.status.readyReplicas}'; }

lose_majority() {
  kubectl cordon -l kubernetes.io/os=linux
  kubectl delete pod praetor-server-1 praetor-server-2 --grace-period=1
  eventually has_no_ready_server
}

# Its name is the cluster's own, so that CoreDNS can resolve it.
add_load_balancer() {
  kubectl -n shop create service loadbalancer front --tcp=80
  kubectl -n shop patch service front --subresource=status --type=merge \
    -p '{"status": {"loadBalancer": {"ingress": [{"hostname": "kubernetes.default.svc.cluster.local"}]}}}'
}

outage() {
  install --set dns.recurse=true
  follow kubernetes DNS DNS
  check "a Service has two pods" add_web
  check "a load balancer has a host name" add_load_balancer
  check "DNS gives its address" eventually says 10.96.0.1 dig +short @10.200.0.1 front-shop.service.consul

  check "an upgrade has a typo" helm upgrade praetor "$chart" --reset-then-reuse-values --set server.config.log_levle=debug
  check "it stops the first server" eventually has_typo_stopped
  check "the kubelets have had time to bring it to the others" has_new_files
  check "one of those crashes" crash_first
  check "and restarts" eventually is 1 restarts_of praetor-server-0
  check "the cluster takes a write" eventually inside praetor kv put after typo
  # With --wait, Helm fails if it still sees the stopped server in CrashLoopBackOff.
  check "helm rollback" helm rollback praetor
  check "replaces that server" kubectl rollout status statefulset praetor-server --timeout=5m
  check "three servers vote" eventually has_voters 3

  check "two servers cannot return" lose_majority
  check "the first Service is silent" eventually fails resolves_web "$(cluster_ip praetor-dns)"
  for _ in 1 2 3; do check "CoreDNS answers" eventually resolves_web 10.200.0.1; done
}

# host_settings ADDRESS...: the file of the guide, for servers at these addresses.
host_settings() {
  sed -n '/^retry_join/,/^tls /p' "$chart/../../Guides/kubernetes.md" | sed -e "s|GOSSIP-KEY|$(secret_of gossip-key)|" \
    -e "s/CLIENT-TOKEN/$(secret_of client-token)/" -e "s/DNS-TOKEN/$(secret_of dns-token)/" -e "s|/etc/consul.d|$work/cluster|" \
    -e "s/NODE1/$1/" -e "s/NODE2/$2/" -e "s/NODE3/$3/"
}

# A machine in the network of the nodes, without a route to pods or Services.
add_host() {
  unshare --net sh -c 'echo $$ >host.pid && exec sleep infinity' >/dev/null 2>&1 &
  eventually test -s host.pid
  ip link add host type veth peer name eth0 netns "$(<host.pid)"
  ip link set host master hub up
  on_host sh -c 'ip link set lo up && ip link set eth0 up && ip address add 10.200.0.50/24 dev eth0'
  # shellcheck disable=SC2046
  host_settings $(kubectl get pods -l app.kubernetes.io/component=server -o 'jsonpath={..status.hostIP}') >host.hcl
  on_host praetor agent -node=host -bind=10.200.0.50 -data-dir=host -config-file=host.hcl >host.log 2>&1 &
}

on_host() { nsenter --target "$(<host.pid)" --net "$@"; }
host_knows() { is "$1" grep -c alive <<<"$(on_host praetor members -token-file=cluster/management.token)"; }
register_at_client() { ask_client agent/service/register -X PUT -d '{"Name": "once"}'; }
roll_clients() { kubectl rollout restart daemonset praetor-client && kubectl rollout status daemonset praetor-client --timeout=5m; }

# The steps of the guide. The servers show the new certificate only on new connections, so they restart.
replace_ca() {
  mkdir next
  (cd next && praetor init -kubernetes praetor/praetor)
  cat next/cluster/consul-agent-ca.pem >>cluster/consul-agent-ca.pem
  kubectl patch secret praetor-tls -p "{\"data\": {\"ca.crt\": \"$(base64 -w 0 cluster/consul-agent-ca.pem)\"}}"
  on_host praetor reload -token-file=cluster/management.token
  sleep 25
  sed "s|ca.crt: .*|ca.crt: $(base64 -w 0 cluster/consul-agent-ca.pem)|" next/cluster/manifests/tls.yaml | kubectl replace -f -
  roll
}

# The steps of the guide, with the rights of the reference.
install_sync_alone() {
  local rules
  rules=$(sed -n '/^    node "k8s-east"/,/^$/p' "$chart/../../Manual/kubernetes.md")
  inside praetor acl policy create -name=east "-rules=$rules"
  inside praetor acl token create -policy-name=east -format=json | jq -r .SecretID >sync.token
  kubectl create namespace consul
  kubectl -n consul create secret generic praetor-tls --from-file=ca.crt=cluster/consul-agent-ca.pem
  kubectl -n consul create secret generic praetor-secrets --from-file=sync-token=sync.token
  upgrade --install -n consul --set server.enabled=false,sync.node_name=k8s-east \
    --set "externalServers.address=https://$(kubectl get pod praetor-server-0 -o 'jsonpath={.status.hostIP}'):8501"
}

at_sync() { kubectl -n consul exec deploy/praetor-sync -- curl -s "127.0.0.1:8080/$1"; }

hosts() {
  follow kubernetes Secrets
  check "helm install, with host ports and client agents" upgrade --install \
    --set "hostPorts.enabled=true,sync.enabled=false,client.enabled=true,client.dataHostPath=/var/lib/praetor-${work##*.}"
  check "a host joins" add_host
  check "it knows all nine agents" eventually host_knows 9
  check "it writes" eventually on_host praetor kv put -token-file=cluster/management.token from host
  check "a program registers once" register_at_client
  check "the client agents restart" roll_clients
  check "it is still in the catalog" eventually says node3 inside praetor catalog nodes -service=once
  check "the doctor finds nothing" eventually inside praetor doctor
  check "the servers get a certificate of another CA" replace_ca
  check "client agents reach them without a restart" eventually is host ask_client 'kv/from?raw&consistent'
  check "the host has lost nobody" eventually host_knows 9

  check "a sync without gossip is installed" install_sync_alone
  check "a Service has two pods" add_web
  check "they are synced" eventually has_web 2 k8s-east
  check "the host resolves them" eventually on_host bash -c "$(declare -f resolves_web); resolves_web 127.0.0.1 -p 8600"
  check "its token loses its rights" inside praetor acl policy update -name=east -rules=
  check "a gauge says so" eventually says 'consul_kubernetes_duty_failing{duty="sync"} 1' at_sync metrics
  check "and its page" says 'Permission denied' at_sync ready
  check "its pod is no longer ready" kubectl -n consul wait --for=condition=Available=false deployment praetor-sync --timeout=1m
}
