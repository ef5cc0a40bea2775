# shellcheck shell=bash
# The stories of the mesh for pods, for stories.sh.
: "${here:?}" "${image:?}" "${work:?}"

hello='hello from api'

call_from() { kubectl -n "${space:-shop}" exec "$1" -c app -- curl -sSf -m 5 "${@:2}"; }
sidecar_says() { says "$2" kubectl -n "${space:-shop}" logs "$1" -c praetor-proxy; }
has_not_started() { is 'PodInitializing' kubectl -n "${space:-shop}" get pod "$1" -o 'jsonpath={.status.containerStatuses[0]..reason}'; }
started() { kubectl -n "${space:-shop}" wait --for=condition=Ready pod "$1" --timeout=2m; }
remove_pods() { kubectl -n "${space:-shop}" delete pod "$@" --grace-period=1; }
address_of() { kubectl -n shop get pods -l "app=$1" -o 'jsonpath={.items[0].status.podIP}'; }

# A namespace for pods with sidecars. By its label, the next story removes it.
add_namespace() {
  kubectl create namespace "$1"
  kubectl label namespace "$1" story=mesh
  kubectl -n "$1" create configmap praetor-ca --from-file=ca.pem=cluster/consul-agent-ca.pem
}

# add_pod NAME ACCOUNT [ANNOTATION=VALUE...]: `spec` has more of its spec, and `app` of its container.
add_pod() {
  local annotations=consul.hashicorp.com/connect-inject:\ \"true\" each
  for each in "${@:3}"; do annotations+=$'\n'"    consul.hashicorp.com/${each%%=*}: \"${each#*=}\""; done
  kubectl -n "${space:-shop}" create --validate=false -f - <<END
apiVersion: v1
kind: Pod
metadata:
  name: $1
  labels: {pod: $1}
  annotations:
    $annotations
spec: {serviceAccountName: $2, ${spec:-} containers: [{name: app, image: "$image:0.7.0", ${app:-args: [sleep, 1d]}}]}
END
}

# refused_pod NAME TEXT [ANNOTATION=VALUE...]
refused_pod() {
  add_pod "$1" web "${@:3}"
  eventually sidecar_says "$1" "$2"
  has_not_started "$1"
  eventually finds "the pod shop/$1 cannot start"
  remove_pods "$1"
}

# An account with the name of an allowed one, which also asks for that one's name in the mesh.
add_impostor() {
  kubectl create namespace bank
  kubectl -n bank create serviceaccount web
  kubectl -n bank annotate serviceaccount web consul.hashicorp.com/service-name=web--shop
  space=bank add_pod impostor web connect-service-upstreams=api--shop:9191
}

identities_of_bank() {
  at_server acl/tokens | jq -r '.[] | select(.Description | contains("bank/")) | .ServiceIdentities[].ServiceName' | sort -u
}

add_second_service() {
  kubectl -n shop create service clusterip twin-a --tcp=80:8080
  kubectl -n shop create service clusterip twin-b --tcp=80:8080
  for name in twin-a twin-b; do kubectl -n shop set selector service "$name" pod=twins; done
  app='args: [busybox, httpd, -f, -p, "8080", -h, /etc]' add_pod twins api
  started twins
}

# The file ok decides its readiness, and needs the header.
add_probed() {
  app='args: [sh, -c, "touch /tmp/ok; echo /:a:b >/tmp/users; exec busybox httpd -f -p 8080 -h /tmp -c /tmp/users"],
    ports: [{name: http, containerPort: 8080}],
    startupProbe: {tcpSocket: {port: http}, periodSeconds: 1}, livenessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1},
    readinessProbe: {httpGet: {path: "/ok?a=b", port: http, httpHeaders: [{name: Authorization, value: "Basic YTpi"}]},
      periodSeconds: 1}' add_pod probed other
  started probed
}

# answers_of POD URL: the distinct answers to 20 calls, each with a new connection.
answers_of() { call_from "$1" -H 'Connection: close' "$2?[1-20]" | sort -u; }

is_critical() { says other--shop-sidecar-proxy.probed at_server health/state/critical; }

run_job() {
  kubectl -n shop create job injected "--image=$image:0.7.0" --dry-run=client -o json -- curl -sSf http://api/ |
    jq '.spec.template |= (.metadata.annotations["consul.hashicorp.com/connect-inject"] = "true" | .spec.serviceAccountName = "web")' |
    kubectl create -f -
  kubectl -n shop wait --for=condition=Complete job injected --timeout=2m
  is "$hello" kubectl -n shop logs job/injected -c injected
}

# An agent in the network of the API server, which has routes to the pods. Its service calls api, and answers as legacy.
add_mesh_host() {
  # shellcheck disable=SC2046
  host_settings $(kubectl get pods -l app.kubernetes.io/component=server -o 'jsonpath={..status.podIP}') >host.hcl
  cat >>host.hcl <<END
connect { proxy = "built-in" }
service {
  name = "legacy", port = 8080, token = "$(inside praetor acl token create -service-identity=legacy -format=json | jq -r .SecretID)"
  connect { sidecar_service { proxy { upstreams = [{ destination_name = "api--shop", local_bind_port = 9191 }] } } }
}
END
  mkdir site && echo 'hello from legacy' >site/index.html
  python3 -m http.server 8080 -b 127.0.0.1 -d site >/dev/null 2>&1 &
  praetor agent -node=host -bind=10.200.0.1 -data-dir=host -config-file=host.hcl >host.log 2>&1 &
  sed -i 's/^      Sources:/&\n        - {Name: legacy, Action: allow}/' mesh.yaml
  echo '    - {Kind: service-intentions, Name: legacy, Sources: [{Name: other--shop, Action: allow}]}' >>mesh.yaml
  upgrade -f mesh.yaml
}

has_topology() { at_server internal/ui/service-topology/api--shop?kind= | jq -e '.Downstreams | any(.Name == "web--shop")'; }
write_entry() { kubectl exec -i svc/praetor -- praetor config write - <<<"$1"; }
edit_entries() { upgrade --set-json "mesh.configEntries=$(helm get values praetor -o json | jq -c ".mesh.configEntries | $1")"; }

mesh() {
  install
  follow kubernetes DNS
  space=default check "a pod asks for a sidecar before there is a mesh" add_pod bare default
  follow kubernetes-mesh Switch Start Call
  check "the doctor names that pod" eventually finds 'until they are replaced: default/bare'
  space=default check "it ends" remove_pods bare
  check "the topology has the caller" eventually has_topology
  check "the doctor finds nothing" eventually inside praetor doctor
  check "nothing passes the sidecar to the pod's port" fails curl -sSf -m 5 "http://$(address_of api):8080/"
  check "nor to its Service" fails curl -sSf -m 5 "http://$(cluster_ip -n shop api)/"
  check "a probe shows no body" is '' curl -sSf "http://$(address_of api):20100/probe/app.readiness"
  check "and asks no other path" fails curl -sSf "http://$(address_of api):20100/probe/http/8080/index.html"
  check "a pod reaches what is outside the mesh" call_from deploy/web -k https://praetor.praetor.svc:8501/v1/agent/live
  check "a Job completes" run_job
  check "an intention with paths opens no other port" fails call_from deploy/web "http://$(address_of api):9102/"
  check "a second pod of api's account has two Services of its own" add_second_service
  check "the first leads to it" eventually is twins answers_of deploy/web http://twin-a/hostname
  check "the second, too" eventually is twins answers_of deploy/web http://twin-b/hostname
  check "api does not" is "$hello" answers_of deploy/web http://api/
  check "that pod ends" remove_pods twins
  follow kubernetes-mesh Callers
  check "the sidecar's metrics are open" curl -sSf "http://$(address_of web):20100/metrics"
  check "permissive mode admits no denied pod of the mesh" fails call_from deploy/other http://web/
  follow kubernetes-mesh Without Write

  check "probes of all kinds pass" add_probed
  check "one fails" kubectl -n shop exec probed -c app -- rm /tmp/ok
  check "the sidecar's entry is critical" eventually is_critical
  check "it ends" remove_pods probed
  check "a wrong upstream" refused_pod upstream 'connect-service-upstreams is no list' connect-service-upstreams=api
  check "a misspelt wish for a sidecar" refused_pod misspelt 'connect-inject is neither true nor false' connect-inject=ture
  check "the name of another service" refused_pod renamed 'cannot change its name web--shop' connect-service=api--shop
  spec='hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet,' check "the network of the host" refused_pod host 'hostNetwork cannot'

  check "a namesake of web starts in another namespace" add_impostor
  check "that lacks the CA" eventually says 'configmap "praetor-ca" not found' kubectl -n bank describe pod impostor
  check "it gets the CA" kubectl -n bank create configmap praetor-ca --from-file=ca.pem=cluster/consul-agent-ca.pem
  space=bank check "the pod starts" started impostor
  check "its token has only its own name" is web--bank identities_of_bank
  space=bank check "its call is refused" fails call_from impostor http://127.0.0.1:9191/

  check "a host joins" add_mesh_host
  check "it calls a pod" eventually is "$hello" curl -sSf http://127.0.0.1:9191/
  check "a pod calls it" eventually is 'hello from legacy' call_from deploy/other http://legacy.virtual.consul/
  check "an entry is wrong" edit_entries '. + [{Kind: "service-router", Name: "a", Rutes: []}]'
  check "the doctor names it" eventually finds 'service-router/a is refused'
  check "an entry leaves the list" edit_entries '.[:2]'
  check "it is deleted" eventually fails inside praetor config read -kind=service-intentions -name=legacy

  check "the servers stop" upgrade --set server.replicas=0
  check "all have ended" kubectl wait --for=delete pods --all --timeout=2m
  check "calls go on" is "$hello" call_from deploy/web http://127.0.0.1:9191/
  check "a pod is created" add_pod early web
  check "it says why it waits" eventually sidecar_says early 'the login with the auth method kubernetes-mesh has failed'
  check "its program has not started" has_not_started early
  check "the servers return" upgrade --set server.replicas=3
  check "the pod starts" started early
  check "and calls" is "$hello" call_from early http://api/
}

# add_caller NAME ACCOUNT INJECT REPLICAS [SERVICE...]: each pod calls each Service, by default api, five times a second.
# It notes the time, both ends and the status in calls/NAME.
# shellcheck disable=SC2016  # the pod expands it
add_caller() {
  local loop='while sleep 0.2; do for service in ${*:-api}; do
    code=$(curl -s -m 10 -o /dev/null -w "%{http_code} %{errormsg}" "http://$service/")
    echo "$(cut -d " " -f 1 /proc/uptime) $HOSTNAME>$service $code" >>/calls/$0; done; done'
  chmod 755 "$work"
  mkdir -p calls
  chmod 777 calls
  kubectl -n shop create deployment "$1" "--image=$image:0.7.0" "--replicas=$4" --dry-run=client -o json \
    -- tini -- sh -c "$loop" "$1" "${@:5}" |
    jq --arg account "$2" --arg inject "$3" --arg calls "$work/calls" '.spec.template |=
      (.metadata.annotations["consul.hashicorp.com/connect-inject"] = $inject | .spec.serviceAccountName = $account
        | .spec.volumes = [{name: "calls", hostPath: {path: $calls}}]
        | .spec.containers[0] += {name: "app", volumeMounts: [{name: "calls", mountPath: "/calls"}]})' | kubectl create -f -
  await_rollouts "$1"
  eventually test -s "calls/$1"
}

start_calls() {
  kubectl -n shop delete deployment web other
  kubectl -n shop scale deployment api --replicas=2
  kubectl -n shop rollout status deployment api
  kubectl -n shop create poddisruptionbudget api --selector=app=api --min-available=1
  add_caller allowed web true 2
  add_caller denied other true 1
  add_caller outsider web false 1
}

has_calls() { [ "$(wc -l <"$1")" -ge "$2" ]; }
more_calls() { local file; for file in calls/*; do eventually has_calls "$file" $(($(wc -l <"$file") + 10)); done; }

# The calls of `denied` and `outsider` must fail, and all others must pass.
none_has_passed() { fails grep -r --include=denied --include=outsider ' 200 $' calls; }
none_has_failed() { fails grep -rv --exclude=denied --exclude=outsider ' 200 $' calls; }

# undisturbed COMMAND...: all allowed calls so far have passed, and no other.
undisturbed() {
  "$@"
  more_calls
  none_has_failed
  none_has_passed
}

await_rollouts() { local name; for name; do kubectl -n shop rollout status deployment "$name" --timeout=5m; done; }
roll_pods() { kubectl -n shop rollout restart deployment "$@" && await_rollouts "$@"; }

drain_api() {
  local node
  node=$(kubectl -n shop get pods -l app=api -o 'jsonpath={.items[0].spec.nodeName}')
  kubectl drain "$node" --delete-emptydir-data --timeout=3m
  kubectl uncordon "$node"
  kubectl -n shop wait --for=condition=Available deployment --all --timeout=2m
  eventually has_voters 3
}

# Proxies renew their certificates within 30 seconds.
rotate_mesh_ca() {
  at_server connect/ca/configuration -X PUT -d '{"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}'
  at_server connect/ca/roots | jq -e '.Roots | length == 2'
  sleep 35
  roll_pods api
}

move_sync() { upgrade --set sync.node_name=k8s-prod && eventually fails says k8s-sync inside praetor catalog nodes && sleep 12; }

# Prints how long after the change of the values the last call has passed.
deny_all() {
  local began
  began=$(cut -d ' ' -f 1 /proc/uptime)
  kubectl patch configmap praetor-entries -p '{"data": {"entries.json": "[]"}}' >/dev/null
  sleep 5
  check "a deny holds in all pods" fails grep ' 200 $' <(tail -n 10 calls/allowed)
  awk -v began="$began" '$3 == 200 { last = $1 } END { printf "        after %.1f s\n", last - began }' calls/allowed
}

mesh_changes() {
  install
  follow kubernetes-mesh Switch Start
  python3 "$here/sidecars.py" start
  check "calls run: allowed, denied, and from outside the mesh" undisturbed start_calls
  check "the called pods roll" undisturbed roll_pods api
  check "the callers roll" undisturbed roll_pods allowed
  check "the servers roll" undisturbed roll
  check "a node is drained" undisturbed drain_api
  check "the mesh's CA is rotated" undisturbed rotate_mesh_ca
  check "the sync gets another node" undisturbed move_sync
  echo "        $(wc -l <calls/allowed) allowed calls, $(cat calls/denied calls/outsider | wc -l) others"
  python3 "$here/sidecars.py" memory
  check "the sidecars lose their tokens" inside praetor acl auth-method delete -name=kubernetes-mesh
  check "they log in again" eventually has_logins 5
  sleep 5
  deny_all
  check "no denied call has passed" none_has_passed
  check "the calls end" kubectl -n shop delete deployment allowed denied outsider
  python3 "$here/sidecars.py" crowd
}

has_logins() { at_server 'acl/tokens?authmethod=kubernetes-mesh' | jq -e "length >= $1"; }
