#!/usr/bin/env bash
# Follows api/Guides/nomad.md: Nomad runs sidecars and an ingress gateway in bridge networks, with Praetor in Envoy's place.
guide=$(realpath "$(dirname "$0")/../../api/Guides/nomad.md")
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/common.sh"

machine=192.0.2.1

# Bridge networks need Nomad as root. It then sees no control groups, and keeps its networks in memory, so that nothing outlives the script.
prepare_machine() {
  umount --recursive --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mkdir -p /var/lib/cni
  mount -t tmpfs tmpfs /var/lib/cni
  mount -t tmpfs tmpfs /run
  ip link add eth0 type veth peer name nowhere
  ip address add "$machine/24" dev eth0
  ip link set nowhere up
  ip link set eth0 up
  cat >quiet.hcl <<END
disable_update_check = true
client {
  network_interface = "eth0"
  cpu_total_compute = 4000
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean"
    "driver.allowlist"     = "raw_exec"
  }
}
END
  mkdir installed
  ln -s "$PRAETOR_BINARY" installed/praetor
}

nomad() {
  if [ "$1" = agent ]; then command nomad "$@" -config=quiet.hcl; else timeout 60 nomad "$@"; fi
}

# A block of the page that begins with "# NAME" is that file. The Nth command goes to steps/N, and what it shows to steps/N.shown.
split_guide() {
  mkdir steps
  awk '
    !/^    / { file = ""; next }
    /^    \$ / { step = sprintf("steps/%02d", ++count); print substr($0, 7) >step; file = step ".shown"; printf "" >file; next }
    file == "" { file = $2; next }
    { print substr($0, 5) >file }' "$guide"
}

# Runs in this shell, because later steps use the variables of earlier ones.
does_as_shown() {
  # shellcheck source=/dev/null
  source "$1" >step.out 2>&1 </dev/null || { cat step.out; return 1; }
  [ "$(<step.out)" = "$(<"$1.shown")" ] || { echo "it prints: $(<step.out)"; return 1; }
}

follow_guide() {
  local step repeat
  for step in steps/??; do
    case $(<"$step") in
      'curl '* | 'nomad node status '* | 'nomad alloc exec '*) repeat=eventually ;;
      *) repeat= ;;
    esac
    $repeat does_as_shown "$step" || { echo "FAILED  \$ $(<"$step")"; exit 1; }
    echo "ok      \$ $(<"$step")"
  done
}

# inside JOB TASK URL: asks from the network of an allocation.
inside() { nomad alloc exec -task="$2" -job "$1" curl -s -m 5 "$3" </dev/null; }
web_gets() { [ "$(inside web web 127.0.0.1:8080/hello)" = "$1" ]; }
door_gives() { [ "$(curl -s -m 5 "$machine:8088/hello")" = "$1" ]; }

# intend ACTION ANSWER: both ways into api follow a changed intention.
intend() {
  api PUT config "$(jq -n --arg action "$1" \
    '{Kind: "service-intentions", Name: "api", Sources: [{Name: "web", Action: $action}, {Name: "door", Action: $action}]}')"
  eventually web_gets "$2"
  eventually door_gives "$2"
}

pages_answer() {
  [ "$(inside door connect-ingress-door 127.0.0.1:19100/ready)" = LIVE ]
  [ "$(inside web web 127.0.0.2:19001/ready)" = LIVE ]
  inside web web 127.0.0.2:19001/stats | grep -E '^cluster\.api\..*\.upstream_rq_2xx: [1-9]'
  inside web web 127.0.0.2:19001/stats/prometheus | grep -E '^envoy_cluster_upstream_rq_completed\{.*consul_destination_service="api"'
}

# arguments_of JOB: those of its proxy, as JSON.
arguments_of() { curl -sf "http://127.0.0.1:4646/v1/job/$1" | jq -ec '.TaskGroups[0].Tasks[] | select(.Kind != "").Config.args'; }

# Without sidecar_task the job needs Docker, so Nomad completes it but never places it.
arguments_are_the_default() {
  local job wanted
  sed -e 's/^job "web"/job "plain"/' -e '/^        sidecar_task {/,/^        }/d' web.nomad.hcl >plain.nomad.hcl
  nomad job run -detach plain.nomad.hcl
  curl -sf http://127.0.0.1:4646/v1/job/plain | jq -e '.TaskGroups[0].Tasks[1].Driver == "docker"'
  wanted=$(arguments_of plain)
  for job in api web door; do [ "$(arguments_of "$job")" = "$wanted" ]; done
  nomad job stop -detach -purge plain
}

# Without leaving, so that the services stay in the catalog.
kill_client() {
  kill -KILL "$(<client.pid)"
  web_gets 'hello from api'
  door_gives 'hello from api'
}

restart_client() {
  start_client "$(<grpc.hcl)"
  intend deny 'RBAC: access denied'
  intend allow 'hello from api'
}

# proxies_have CONDITION: true if there are three tasks of proxies, and each meets a condition of jq.
proxies_have() {
  curl -sf 'http://127.0.0.1:4646/v1/allocations' |
    jq -e "[.[].TaskStates | to_entries[] | select(.key | startswith(\"connect-\")).value] | length == 3 and all($1)"
}

stop_jobs() {
  local job
  for job in door web api; do nomad job stop -detach "$job"; done
  eventually proxies_have '.State == "dead"'
  proxies_have '.Restarts == 0 and [.Events[] | select(.Type == "Terminated").ExitCode] == [0]'
  eventually answers catalog/services 'keys == ["consul", "nomad", "nomad-client"]'
  eventually answers 'acl/tokens?authmethod=nomad-workloads' 'length == 0'
}

check "the machine has an address, and no control groups" prepare_machine
split_guide
unset -f praetor
export PATH=$PWD/installed:$PATH CONSUL_HTTP_TOKEN=$management
trap '[ $? = 0 ] || tail -n 15 ./*.log nomad/alloc/*/alloc/logs/*.stderr.0' EXIT

check "a server and a client agent with a gRPC port run, with default deny" start_cluster '' "$(<grpc.hcl)"
follow_guide
check "the proxies have the arguments that Nomad gives Envoy" arguments_are_the_default
check "a check passes through its exposed path" eventually answers 'health/connect/api?passing' 'length == 1'
check "an intention switches the traffic off" intend deny 'RBAC: access denied'
check "and on again" intend allow 'hello from api'
check "readiness and metrics are at Envoy's addresses" pages_answer
check "the agents have logged no error" no_errors
check "calls pass while the client agent is dead" kill_client
check "after its restart, the proxies follow intentions again" restart_client
check "stopped proxies end with 0, were never restarted, and leave no service and no token" stop_jobs
