#!/usr/bin/env bash
# Follows api/Guides/production.md on five machines. Each has its own network, host name, /etc/consul.d and /opt/consul.
# shellcheck disable=SC2029,SC2032,SC2033  # ssh is a function here, and its shell knows the other functions
guide=$(realpath "$(dirname "$0")/../../api/Guides/production.md")
unit=$(realpath "$(dirname "$0")/../../api/Packaging/consul.service")
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../Neighbours/common.sh"

servers=(s1 s2 s3)
export top=$PWD unit

# ssh HOST WORD...
ssh() {
  local host=$1
  shift
  nsenter --target "$(<"$top/$host.machine")" --net --mount --uts \
    env -u CONSUL_HTTP_ADDR -u CONSUL_CACERT -u CONSUL_HTTP_TOKEN_FILE bash -c "$*"
}

# scp [-rp] FILE... HOST:DIRECTORY. Like the real one, it writes into a file that exists, and makes root the owner of a new one.
scp() {
  local to=${*: -1} options=()
  [ "$1" != -rp ] || { options=(-r --preserve=mode); shift; }
  cp "${options[@]}" "${@:1:$#-1}" "$top/${to%%:*}${to#*:}"
}

# Runs what the unit says, as its user.
systemctl() {
  local pid=$top/$HOSTNAME.pid
  setting() { sed -n "s/^$1=//p" "$unit"; }
  case $* in
    'enable --now --no-block consul')
      [ -s "$(setting ConditionFileNotEmpty)" ] || return 1
      setpriv --reuid "$(setting User)" --regid "$(setting Group)" --clear-groups sh -c "exec $(setting ExecStart)" \
        >>"$top/$HOSTNAME.log" 2>&1 </dev/null &
      echo $! >"$pid"
      ;;
    'reload consul') MAINPID=$(<"$pid") sh -c "$(setting ExecReload)" ;;
    *) return 1 ;;
  esac
}
export -f ssh scp systemctl
unset -f praetor

# What the package installs. Overlays keep it inside the namespaces of this script.
install_package() {
  local directory
  mkdir layers
  mount -t tmpfs tmpfs layers
  for directory in /etc /opt /usr/bin; do
    mkdir -p "layers$directory/upper" "layers$directory/work"
    mount -t overlay overlay -o "lowerdir=$directory,upperdir=$top/layers$directory/upper,workdir=$top/layers$directory/work" "$directory"
  done
  id consul || useradd --system --no-log-init --home-dir /opt/consul consul
  install -m 755 "$PRAETOR_BINARY" /usr/bin/praetor
  ln -sf praetor /usr/bin/consul
  mkdir -p /etc/consul.d /opt/consul
  printf '%s\n' '127.0.0.1 localhost' '10.0.0.1 s1' '10.0.0.2 s2' '10.0.0.3 s3' '10.0.0.11 c1' '10.0.0.12 c2' >hosts
  mount --bind hosts /etc/hosts
  ip link add lan type bridge
  ip address add 10.0.0.100/24 dev lan
  ip link set lan up
}

# Leaves the directories of a machine as the package does. Only the backups differ from the page: the test cannot wait for an hour.
empty_machine() {
  install -d -o consul -g consul -m 750 "$1/etc/consul.d" "$1/opt/consul"
  find "$1/etc/consul.d" "$1/opt/consul" -mindepth 1 -delete
  [[ $1 == c* ]] || echo 'snapshot_agent { snapshot { interval = "5s" } }' >"$1/etc/consul.d/often.hcl"
}

add_machine() {
  empty_machine "$1"
  unshare --net --mount --uts sh -c "mount --bind $1/etc/consul.d /etc/consul.d && mount --bind $1/opt/consul /opt/consul &&
    hostname $1 && echo \$\$ >$1.machine && exec sleep infinity" &
  eventually test -s "$1.machine"
  ip link add "$1" type veth peer name eth0 netns "$(<"$1.machine")"
  ip link set "$1" master lan up
  ssh "$1" "ip link set lo up && ip link set eth0 up && ip address add $(awk -v h="$1" '$2 == h { print $1 }' hosts)/24 dev eth0"
}

add_machines() {
  local host
  for host in "${servers[@]}" c1 c2; do add_machine "$host"; done
  mkdir site
  echo 'hello from api' >site/index.html
  ssh c1 "python3 -m http.server 8080 -b 127.0.0.1 -d $top/site >/dev/null 2>&1 &"
}

# The Nth command of the page goes to steps/SECTION/N, and what it shows to N.shown. A section is called by its first word.
split_guide() {
  awk '
    /^## / { section = "steps/" $2; system("mkdir -p " section) }
    !/^    / { next }
    /^    \$ / { step = sprintf("%s/%02d", section, ++count); printf "" >(step ".shown") }
    /^    [$>] / { print substr($0, 7) >step; next }
    { print substr($0, 5) >(step ".shown") }' "$guide"
}

# restore tells the time of its snapshot on standard error.
comparable() { sed -E -e '/^$/d' -e '/^Snapshot from /d' -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2}/DAY/' "$1"; }

does_as_shown() {
  bash -eo pipefail "$1" >step.out </dev/null || { cat step.out; return 1; }
  diff <(comparable "$1.shown") <(comparable step.out)
}

# follow STEP...: reads are repeated until their answer is there. Everything else runs once.
follow() {
  local step text
  for step in "$@"; do
    text="\$ $(head -n 1 "$step")"
    # shellcheck source=/dev/null
    case $(<"$step") in
      'export '*) source "$step" ;;
      'praetor members' | 'praetor doctor' | 'praetor catalog '* | 'ssh c2 curl '*) check "$text" eventually does_as_shown "$step" ;;
      *) check "$text" does_as_shown "$step" ;;
    esac
  done
}

# at HOST METHOD PATH [BODY]: asks the agent of that machine, with the management token or $secret.
at() {
  ssh "$1" "curl -sSf -m 20 -H 'X-Consul-Token: ${secret-$(<cluster/management.token)}' -X $2 ${4:+-d \"$4\"} '127.0.0.1:8500/v1/$3'"
}

is() { [ "$("${@:2}")" = "$1" ]; }
fails() { ! "$@"; }
call() { ssh c2 curl -sS -m 20 http://127.0.0.1:9191/; }
resolves() { is 10.0.0.11 ssh "$1" dig +short +time=2 +tries=1 @127.0.0.1 -p 8600 "$2"; }
has_synced() { at s1 GET "catalog/node/$1" | jq -e '.Node.TaggedAddresses.lan'; }
no_findings() { is 'No findings.' praetor doctor || praetor doctor; }
has_ended() { ! kill -0 "$(<"$1.pid")"; }

tokens_work() {
  local host
  at c1 POST query "{\\\"Name\\\": \\\"near\\\", \\\"Service\\\": {\\\"Service\\\": \\\"api\\\"}}"
  for host in "${servers[@]}" c1 c2; do
    eventually has_synced "$host"
    eventually resolves "$host" api.service.consul
  done
  resolves c2 near.query.consul
}

visitors_see_nothing() {
  secret='' is '{}' at c1 GET catalog/services
  secret='' is '[]' at c1 GET internal/ui/nodes
  secret='' fails at c1 GET kv/color
  is '[]' curl -sSf --cacert cluster/consul-agent-ca.pem https://s2:8501/v1/catalog/nodes
}

metrics_are_served() {
  curl -sSf --cacert cluster/consul-agent-ca.pem -H "Authorization: Bearer $(<cluster/metrics.token)" \
    'https://s3:8501/v1/agent/metrics?format=prometheus' | grep '^consul_backup_age'
}

# repeat NAME COMMAND...: until the load ends, adds a line to NAME.good or NAME.bad for each run.
repeat() {
  local name=$1
  shift
  : >"$name.good"
  : >"$name.bad"
  while [ -e loaded ]; do
    if "$@" >"$name.out" 2>&1; then echo >>"$name.good"; else echo "failed: $(<"$name.out")" >>"$name.bad"; fi
    sleep 0.05
  done
}

write_over_https() {
  is true curl -sSf -m 20 --cacert both-cas.pem -H "X-Consul-Token: $(<cluster/management.token)" -X PUT -d x \
    "https://${servers[RANDOM % 3]}:8501/v1/kv/load/https"
}

start_load() {
  touch loaded
  cp cluster/clients/tls/ca.pem both-cas.pem
  load=()
  repeat calls is 'hello from api' call &
  load+=($!)
  repeat writes is true at c1 PUT kv/load/client x &
  load+=($!)
  repeat handshakes write_over_https &
  load+=($!)
}

has_run() { [ "$(wc -l <"$1.good")" -ge "$2" ]; }

more_load() {
  local name
  for name in calls writes handshakes; do eventually has_run "$name" $(($(wc -l <"$name.good") + 10)); done
}

stop_load() {
  check "the load goes on" more_load
  rm loaded
  wait "${load[@]}"
  check "none of $(wc -l <calls.good) calls and $(cat writes.good handshakes.good | wc -l) writes has failed" fails grep . ./*.bad
}

serial_at() { openssl s_client -connect "$1" </dev/null 2>/dev/null | sed -n '/BEGIN CERT/,/END CERT/p' | openssl x509 -noout -serial; }

# renew: follows the page, and waits until all servers show other serial numbers than before, those of their new files.
renew() {
  local host
  for host in "${servers[@]}"; do serial_at "$host:8300" >"$host.serial"; done
  follow steps/Renew/??
  check "the servers show the new serial numbers on ports 8300 and 8501" new_serials
}

new_serials() {
  local host serial
  for host in "${servers[@]}"; do
    serial=$(openssl x509 -noout -serial -in "cluster/servers/$host/tls/server.pem")
    [ "$serial" != "$(<"$host.serial")" ]
    eventually is "$serial" serial_at "$host:8300"
    eventually is "$serial" serial_at "$host:8501"
  done
}

drop_old_ca() {
  local host file
  for file in cluster/servers/*/tls/ca.pem cluster/clients/tls/ca.pem; do sed -i '1,/END CERT/d' "$file"; done
  cmp cluster/clients/tls/ca.pem cluster/consul-agent-ca.pem
  for host in "${servers[@]}" c1 c2; do
    scp cluster/clients/tls/ca.pem "$host:/etc/consul.d/tls/"
    ssh "$host" systemctl reload consul
  done
}

survives_torn_copy() {
  head -c 300 cluster/servers/s2/tls/server.pem >s2/etc/consul.d/tls/server.pem
  eventually grep 'Failed to load cert/key pair' s2.log
  is "$(openssl x509 -noout -serial -in cluster/servers/s2/tls/server.pem)" serial_at s2:8300
  scp cluster/servers/s2/tls/server.pem s2:/etc/consul.d/tls/
}

has_backup_of_color() {
  local newest
  newest=$(find s?/opt/consul -name '*.snap' -printf '%f %p\n' | sort | tail -n 1)
  praetor snapshot decode "${newest#* }" | grep -F '"color"'
}

store_data() {
  praetor acl policy create -name=color -rules='key "color" { policy = "read" }'
  praetor acl token create -policy-name=color -format=json | jq -er .SecretID >color.token
  praetor kv put color blue
  eventually has_backup_of_color
}

end_agent() {
  kill "-$2" "$(<"$1.pid")"
  eventually has_ended "$1"
}

lose_servers() {
  local host
  for host in "${servers[@]}"; do end_agent "$host" KILL; done
  for host in "${servers[@]}"; do empty_machine "$host"; done
}

restart() {
  end_agent "$1" TERM
  ssh "$1" systemctl enable --now --no-block consul
  eventually at "$1" GET catalog/nodes
}

data_is_back() {
  local host
  for host in c1 c2; do
    secret=$(<color.token) eventually is blue at "$host" GET 'kv/color?raw'
    eventually resolves "$host" api.service.consul
  done
}

mesh_follows() {
  eventually is 'hello from api' call
  praetor intention delete web api
  eventually fails call
  praetor intention create web api
  eventually is 'hello from api' call
}

split_guide
check "the page has at most ten commands beside copying" test "$(find steps/{Write,Start,A} -name '??' | wc -l)" -le 10
check "the package is installed" install_package
check "five machines share a network" add_machines
follow steps/{Write,Copy,Start,A}/??
check "all agents register and answer DNS with their first tokens" tokens_work
check "a visitor without a token sees nothing" visitors_see_nothing
check "the token for Prometheus reads the metrics" metrics_are_served

start_load
check "calls and writes are under way" more_load
renew
check "a server keeps its certificate when a copy breaks off" survives_torn_copy
follow steps/Replace/??
cp cluster/clients/tls/ca.pem both-cas.new && mv both-cas.new both-cas.pem
renew
check "the old CA is removed" drop_old_ca
stop_load
check "a restarted client trusts the new certificates" restart c2
check "doctor finds nothing" eventually no_findings

check "a scheduled backup has a new key and a new token" store_data
follow steps/Keep/??
check "all servers are lost with their data" lose_servers
check "calls pass without servers" is 'hello from api' call
restoring=(steps/Restore/??)
follow "${restoring[@]:0:${#restoring[@]}-1}"
check "calls pass while the new servers are empty" is 'hello from api' call
check "one client restarts now, and gets its certificate from the empty cluster" restart c1
follow "${restoring[-1]}"
check "keys, tokens and DNS work at both clients" data_is_back
check "the mesh carries calls and follows intentions" mesh_follows
check "doctor finds nothing" eventually no_findings
