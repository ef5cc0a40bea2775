# shellcheck shell=bash
# The story in which a mesh of the last release changes its routing and is upgraded, for stories.sh. It uses the callers of mesh.sh.
: "${here:?}" "${image:?}" "${chart:?}"

start_firewall() {
  kubectl -n default create -f "$here/firewall.yaml"
  kubectl -n default rollout status daemonset firewall --timeout=2m
}

# Lets the firewall admit the ports of the NetworkPolicies in shop.
obey_policies() {
  local ports pod
  ports=$(kubectl -n shop get networkpolicies -o 'jsonpath={..port}')
  for pod in $(kubectl -n default get pods -l app=firewall -o name); do
    kubectl -n default exec "$pod" -- iptables -t mangle -I FORWARD -p tcp -m multiport --dports "${ports// /,}" -j ACCEPT
  done
}

# curl's code 28 is a timeout. A sidecar would close the connection instead.
is_dropped() { says 'curl: (28)' curl -sS -m 2 "http://$(address_of api):8080/"; }

# api has the protocol http, and other has tcp. `early` gets its new sidecar before the called pods, and `late` after them.
start_upgrade_calls() {
  local name
  for name in other echo; do
    write_entry "Kind = \"service-intentions\", Name = \"$name--shop\", Sources = [{Name = \"web--shop\", Action = \"allow\"}]"
  done
  kubectl -n shop create serviceaccount echo
  kubectl -n shop create service clusterip echo --tcp=80:8080
  kubectl -n shop set selector service echo pod=echo
  kubectl -n shop delete deployment web
  kubectl -n shop scale deployment api other --replicas=2
  await_rollouts api other
  add_caller early web true 1 api other
  add_caller late web true 1 api other
}

# One connection sends lines to a pod that returns them. Its pod ends if it breaks.
hold_connection() {
  app='args: [busybox, nc, -ll, -p, "8080", -e, cat]' add_pod echo echo
  started echo
  spec='restartPolicy: Never,' app='args: [sh, -c, "while echo line; do sleep 0.5; done | busybox nc echo 80"]' add_pod holder web
  eventually has_echoes 2
}

echoes() { kubectl -n shop logs holder -c app | wc -l; }
has_echoes() { [ "$(echoes)" -ge "$1" ]; }
has_held_connection() { patience=10 eventually has_echoes $(($(echoes) + 2)) && remove_pods holder echo; }

# Of each called Deployment, one pod gets a new sidecar, and one keeps its old one.
mix_sidecars() {
  local name
  roll_pods early
  for name in api other; do kubectl -n shop delete --wait=false "$(kubectl -n shop get pods -l "app=$name" -o name | head -n 1)"; done
  eventually has_sidecars 'api 0.7.0,api previous,early 0.7.0,late previous,other 0.7.0,other previous'
  await_rollouts api other
  sleep 5
}

# Pods that are being deleted do not count.
has_sidecars() {
  kubectl -n shop get pods -l app -o json | jq -e --arg wanted "$1" '[.items[] | select(.metadata.deletionTimestamp | not)
    | "\(.metadata.labels.app) \(.spec.initContainers[-1].image | sub(".*:"; ""))"] | sort | join(",") == $wanted'
}

# Only the routing `kubernetes` lets a pod call another's address, and its second port.
has_new_routing() { is 'hello from other' call_from "$1" "http://$(ready_address_of other):${2:-8080}/"; }
ready_address_of() {
  kubectl -n shop get endpointslices -l "kubernetes.io/service-name=$1" -o json |
    jq -r 'first(.items[].endpoints[] | select(.conditions.ready)).addresses[0]'
}

# follow_step NUMBER: that command of the guide's section on the upgrade.
follow_step() {
  local steps=(steps/kubernetes-mesh/Upgrade/??)
  does_as_shown "${steps[$1 - 1]}"
}

replace_sidecars() { follow_step 1 && follow_step 2; }
widen_policy() { follow_step 3 && obey_policies; }
change_routing() { chart=$PRAETOR_PREVIOUS_CHART follow_step 4 && eventually has_new_routing deploy/late; }

# A note does not change the doctor's exit code.
has_no_note() { inside praetor doctor && fails says NOTE inside praetor doctor; }

upgrade_in_place() {
  chart=$PRAETOR_PREVIOUS_CHART install --set image.tag=previous,mesh.enabled=true,mesh.routing=accounts
  chart=$PRAETOR_PREVIOUS_CHART follow kubernetes-mesh Switch Start
  check "the nodes admit only the port 20000" start_firewall
  check "they drop a call to another" is_dropped
  check "calls run over HTTP and TCP" undisturbed start_upgrade_calls
  check "all sidecars are replaced" undisturbed replace_sidecars
  check "the policy is widened" undisturbed widen_policy
  check "a denied pod calls, too" undisturbed add_caller denied default true 1 api other
  check "the mesh has kept its routing" fails has_new_routing deploy/late
  check "the new chart refuses that routing" fails upgrade --set image.tag=
  check "a connection is held" hold_connection
  check "the routing changes" undisturbed change_routing
  check "the chart is upgraded" undisturbed upgrade --set image.tag=
  check "the connection has lasted" has_held_connection
  check "old and new sidecars call each other" undisturbed mix_sidecars
  check "a denied pod reaches no address" fails has_new_routing deploy/denied
  check "the called pods roll" undisturbed roll_pods api other
  check "the doctor finds nothing" eventually has_no_note
  echo "        $(cat calls/early calls/late | wc -l) allowed calls, $(wc -l <calls/denied) others"
}

# Without a cluster to ask, the chart cannot tell a first installation from a later one.
apply_template() {
  helm template praetor "$chart" --namespace praetor --set "image.repository=$image,server.replicas=1" -f mesh.yaml \
    --api-versions admissionregistration.k8s.io/v1beta1/MutatingAdmissionPolicy "$@" | kubectl apply -f -
  kubectl rollout status statefulset praetor-server --timeout=5m
}

# A pod that starts now has its routes from the servers as they are now.
has_new_routing_for() { add_pod "$1" web && started "$1" && eventually has_new_routing "$1" 9102; }

apply_new_mesh() {
  remove_all
  rm -r cluster
  follow kubernetes Secrets
  echo '    - {Kind: service-intentions, Name: other--shop, Sources: [{Name: web--shop, Action: allow}]}' >>mesh.yaml
  check "a new mesh is applied from helm template" apply_template
  check "its namespace" add_namespace shop
  follow kubernetes-mesh Start
  check "it has the new routing" has_new_routing_for first
  check "it is applied again, and its server restarts" apply_template --set server.config.log_level=debug
  check "it has kept the routing" has_new_routing_for second
  check "the doctor finds nothing" eventually has_no_note
}

mesh_upgrade() {
  upgrade_in_place
  apply_new_mesh
}
