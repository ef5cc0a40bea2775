#!/usr/bin/env bash
# Runs the x64 image under runc, with the settings that umoci derives from it. Containers share this script's network.
# Not crun: that of Debian 12 refuses machines that have both versions of cgroups.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/job.sh"
source "$(dirname "$0")/../Neighbours/common.sh"

archive=$(released 'praetor_*_linux_x64.oci.tar')

unpack() {
  mkdir layout
  tar -C layout -xf "$archive"
  umoci unpack --image "layout:$(umoci list --layout layout)" bundle
  chmod 755 bundle
}

has_settings() {
  skopeo inspect --config "oci-archive:$archive" | jq -e '.config | .User == "100:1000" and (.Volumes | keys) == ["/consul/data"]
    and (.ExposedPorts | keys | join(" ")) == "8300/tcp 8301/tcp 8301/udp 8302/tcp 8302/udp 8500/tcp 8600/tcp 8600/udp"'
}

root_variant_matches() {
  skopeo inspect --config "oci-archive:$archive" | jq '.config.User = "0:0"' >expected.json
  skopeo inspect --config "oci-archive:$(released 'praetor_*_linux_x64.root.oci.tar')" | jq . | diff expected.json -
}

has_licences() {
  local package
  for package in bundle/rootfs/var/lib/dpkg/status.d/*; do [ -s "bundle/rootfs/usr/share/doc/${package##*/}/copyright" ]; done
  [ -s bundle/rootfs/usr/share/doc/praetor/LICENSE ]
  has_native_notices bundle/rootfs/usr/share/doc/praetor/NOTICES.txt
}

has_all_applets() {
  local applet
  for applet in $(chroot bundle/rootfs /bin/busybox --list); do
    chroot bundle/rootfs /bin/which "$applet" >/dev/null || { echo "$applet is missing"; return 1; }
  done
}

# container [NAME=VALUE...] -- [ARGUMENT...]: becomes runc. $volume is mounted at /consul/data, and $config read-only at
# /consul/config. $as_root is Docker's --user 0 or the root variant, and $no_capabilities its --cap-drop ALL. All have --group-add 77.
container() {
  local variables=() name=praetor-${PWD##*.}-$BASHPID
  while [ "$1" != -- ]; do variables+=("$1"); shift; done
  shift
  mkdir "$name"
  jq --arg root "$PWD/bundle/rootfs" --arg volume "$PWD/${volume:-volume}" --arg as_root "${as_root:-}" \
    --arg config "${config:+$PWD/$config}" --arg no_capabilities "${no_capabilities:-}" \
    --argjson variables "$(jq -n '$ARGS.positional' --args "${variables[@]}")" \
    --argjson words "$(printf '%s\0' "$@" | jq -Rs 'split("\u0000") | map(select(. != ""))')" '
    .root.path = $root | .process.terminal = false | .process.env += $variables
    | if $words != [] then .process.args = .process.args[:1] + $words else . end
    | if $as_root != "" then .process.user = {uid: 0, gid: 0} else . end | .process.user.additionalGids = [77]
    | (["CHOWN", "DAC_OVERRIDE", "KILL", "NET_BIND_SERVICE", "SETGID", "SETPCAP", "SETUID"]
      | map(select($no_capabilities == "") | "CAP_" + .)) as $all
    | .process.capabilities = {bounding: $all} + if $as_root != "" then {effective: $all, permitted: $all} else {} end
    | .linux.namespaces |= map(select(.type != "network" and .type != "cgroup")) | del(.linux.resources, .process.rlimits)
    | .mounts |= map(select(.destination | . != "/consul/data" and . != "/sys/fs/cgroup"))
    | .mounts += [{destination: "/consul/config", source: $config, type: "bind", options: ["bind", "ro"]} | select($config != "")]
    | .mounts += [{destination: "/consul/data", source: $volume, type: "bind", options: ["bind"]}]' bundle/config.json >"$name/config.json"
  exec runc --root "$PWD/runc" run --bundle "$name" "$name"
}

# prints TEXT STATUS ARGUMENT...: the container ends with that status, and has printed that text.
prints() {
  local text=$1 expected=$2 status=0
  shift 2
  (container "$@") >printed.out 2>&1 || status=$?
  cat printed.out
  grep -qF -- "$text" printed.out
  [ "$status" = "$expected" ]
}

# inside SCRIPT: as docker exec, in the agent's container.
inside() { runc --root "$PWD/runc" exec "praetor-${PWD##*.}-$agent_pid" /bin/sh -ec "$1"; }

write_tls_config() {
  mkdir tls
  cd tls
  praetor tls ca create
  praetor tls cert create -server
  jq -n '{ports: {https: 8501}, tls: {https: {cert_file: "/consul/config/dc1-server-consul-0.pem",
    key_file: "/consul/config/dc1-server-consul-0-key.pem"}}}' >tls.json
  chmod 644 ./*
}

runs_as() { [ "$(ps -o uid=,gid= -C consul | xargs)" = "$1" ]; }

has_addresses() { agent=10.9.0.2 answers agent/self '.Member.Addr == "10.9.0.1" and .Config.Datacenter == "east"'; }

# The proxy of web gets a container of its own. That of api runs in the agent.
start_sidecar() {
  mkdir www
  python3 -m http.server -b 127.0.0.1 -d www 9000 >www.log 2>&1 &
  api PUT agent/service/register '{"Name": "api", "Port": 9000, "Connect": {"SidecarService": {}}}'
  api PUT agent/service/register '{"Name": "web", "Port": 8080, "Connect": {"SidecarService": {"Meta": {"proxy": "external"},
    "Proxy": {"Upstreams": [{"DestinationName": "api", "LocalBindPort": 9191}]}}}}'
  praetor connect envoy -sidecar-for=web -bootstrap >volume/envoy_bootstrap.json
  container -- -c /consul/data/envoy_bootstrap.json -l info --concurrency 1 --disable-hot-restart >sidecar.log 2>&1 &
  echo $! >sidecar.pid
}

check "umoci unpacks it" unpack
check "it has the user, volume and ports of Consul's" has_settings
check "the root variant differs only in its user" root_variant_matches
check "it has the licences of what is inside" has_licences
check "each applet of BusyBox is a command" has_all_applets
install -d -o 100 -g 1000 volume
mkdir of-root of-engine

check "a command is Praetor's" prints 'Consul v' 0 -- version
check "OpenSSL works" prints '=' 0 -- keygen
check "another word is a program" prints 'uid=100(consul) gid=1000(consul)' 0 -- sh -c id
check "an unknown interface is named" prints 'eth9 has no IPv4 address' 1 CONSUL_BIND_INTERFACE=eth9 -- agent -dev
volume=of-root check "a volume of root is refused with the way out" prints 'chown 100:1000' 1 -- agent -server
no_capabilities=1 check "it needs no capabilities" prints 'Consul v' 0 -- version
no_capabilities=1 as_root=1 check "as root without them, it asks for --user" prints '--user 100:1000' 1 -- version

check "a configuration with TLS is written" write_tls_config
volume=of-engine config=tls as_root=1 start_agent container TZ=Asia/Shanghai -- agent -server -bootstrap -bind=127.0.0.1
check "as root it starts with a volume of root and a read-only configuration" eventually answers catalog/nodes 'length == 1'
check "the agent keeps added groups, but not root's" test "$(ps -o supgid= -C consul | xargs)" = 77,1000
check "the log follows TZ" grep -E '^[-0-9]+T[0-9:.]+\+08' agent.log
check "commands write to the working directory" inside 'consul snapshot save backup.snap; consul tls ca create; consul kv export >f'
check "nc -z tells an open port from a closed one" inside 'nc -z 127.0.0.1 8500; ! nc -z 127.0.0.1 8499'
leader=https://127.0.0.1:8501/v1/status/leader
check "the Helm chart's probe works over TLS" inside "curl --cacert /consul/config/consul-agent-ca.pem $leader | grep -E '\".+\"'"
check "wget and jq work" inside 'wget -qO- http://127.0.0.1:8500/v1/status/peers | jq -e "length == 1"'
# As container engines set it.
echo 0 2147483647 >/proc/sys/net/ipv4/ping_group_range
check "so do openssl and ping" inside 'openssl x509 -in consul-agent-ca.pem; ping -c 1 127.0.0.1; ping6 -c 1 ::1'
check "pgrep, nohup and printenv work" inside 'pgrep -x consul; pgrep -f "consul agent"; nohup printenv TZ | grep -x Asia/Shanghai'
check "pkill sends a signal" inside 'pkill -HUP -x consul'
check "which reloads the agent" eventually grep -i reload agent.log
stop_agent

main_job container -- agent "-hcl=$(server_config)"

install -d -o 100 -g 1000 empty
volume=empty start_agent container --
check "without arguments it is a development agent" eventually answers catalog/nodes 'length == 1'
check "it runs as user 100" runs_as '100 1000'
check "with Envoy's arguments it starts as a sidecar" start_sidecar
check "the sidecar carries traffic" eventually curl -fsS -m 5 http://127.0.0.1:9191/
stop_agent
kill -TERM "$(<sidecar.pid)"
check "SIGTERM ends the sidecar" eventually runs_as ''

ip link add inner type veth peer name outer
ip address add 10.9.0.1/24 dev inner
ip address add 10.9.0.2/24 dev outer
ip link set inner up
ip link set outer up
volume=of-root as_root=1 start_agent container CONSUL_BIND_INTERFACE=inner CONSUL_CLIENT_INTERFACE=outer CONSUL_UID=200 CONSUL_GID=300 \
  CONSUL_ALLOW_PRIVILEGED_PORTS= 'CONSUL_LOCAL_CONFIG={"datacenter": "east", "ports": {"dns": 53}}' -- agent -server -bootstrap
check "variables choose the addresses and the configuration" eventually has_addresses
check "started as root, it becomes the given user" runs_as '200 300'
check "that user owns the volume" test "$(stat -c %u:%g of-root)" = 200:300
check "and may use port 53" eventually dig +time=1 +tries=1 @10.9.0.2 consul.service.consul
stop_agent
