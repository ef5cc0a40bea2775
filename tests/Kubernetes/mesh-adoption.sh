# shellcheck shell=bash
# The story in which Deployments join and leave the mesh under calls, for stories.sh. It uses the callers of mesh.sh.
: "${image:?}"

slow_programs=(strict-tcp strict-http permissive)

write_adoption_entries() {
  cat >entries.yaml <<END
mesh:
  enabled: true
  configEntries:
    - {Kind: mesh, AllowEnablingPermissiveMutualTLS: true}
    - {Kind: service-defaults, Name: permissive--shop, MutualTLSMode: permissive}
    - {Kind: service-defaults, Name: strict-http--shop, Protocol: http}
    - {Kind: service-intentions, Name: "*", Sources: [{Name: web--shop, Action: allow}]}
END
}

# add_slow NAME: two pods that take 10 s to start. With their own hook, an ordinary rollout loses no call.
add_slow() {
  kubectl -n shop create serviceaccount "$1"
  kubectl -n shop create service clusterip "$1" --tcp=80:8080
  kubectl -n shop create -f - <<END
apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  replicas: 2
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      serviceAccountName: $1
      containers:
        - name: app
          image: $image:0.7.0
          args: [tini, -g, --, sh, -c, "sleep 10; cd /tmp; hostname >index.html; exec httpd -f -p 8080"]
          readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
END
}

start_adoption_calls() {
  local name
  add_namespace shop
  kubectl -n shop create serviceaccount web
  for name in "${slow_programs[@]}"; do add_slow "$name"; done
  await_rollouts "${slow_programs[@]}"
  add_caller member web true 1 "${slow_programs[@]}"
  add_caller visitor default false 1 permissive
}

has_slow_pods() { is "$1" grep -cE "^pod/(strict|permissive)" <<<"$(kubectl -n shop get pods -o name "${@:2}")"; }

# set_sidecars true|false: returns when the last old pod has ended.
set_sidecars() {
  kubectl -n shop patch deployment "${slow_programs[@]}" \
    -p "{\"spec\": {\"template\": {\"metadata\": {\"annotations\": {\"consul.hashicorp.com/connect-inject\": \"$1\"}}}}}"
  await_rollouts "${slow_programs[@]}"
  eventually has_slow_pods 6
}

mesh_adoption() {
  write_adoption_entries
  install --set server.replicas=1 -f entries.yaml
  check "calls run, from the mesh and from outside" undisturbed start_adoption_calls
  check "three Deployments join the mesh" undisturbed set_sidecars true
  check "all their pods have sidecars" has_slow_pods 6 -l consul.hashicorp.com/connect-inject-status
  check "a strict one refuses a caller from outside" fails call_from deploy/visitor http://strict-tcp/
  check "they leave it" undisturbed set_sidecars false
  check "that caller passes again" call_from deploy/visitor http://strict-tcp/
  echo "        $(wc -l <calls/member) calls from the mesh, $(wc -l <calls/visitor) from outside"
  check "the calls end" kubectl -n shop delete deployment member visitor --cascade=foreground
  check "the doctor finds nothing" eventually inside praetor doctor
}
