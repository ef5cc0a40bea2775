# shellcheck shell=bash
# Machines for the guides that need several, and a reader who types those pages. Each has its own network, host name, /etc/consul.d and
# /opt/consul. Functions stand in for ssh, sudo and systemd.
# shellcheck disable=SC2029,SC2032,SC2033  # ssh is a function here, and its shell knows the other functions
api=$(realpath "$(dirname "$0")/../../api")
unit=$api/Packaging/consul.service
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/../Neighbours/common.sh"
# shellcheck source=SCRIPTDIR/reader.sh
source "$api/../tests/Neighbours/reader.sh"

servers=(s1 s2 s3)
export top=$PWD unit

# ssh [-o OPTION | -FLAG]... HOST WORD...
ssh() {
  while [[ $1 == -* ]]; do if [ "$1" = -o ]; then shift 2; else shift; fi; done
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
  local pid=$top/$HOSTNAME.pid variables
  setting() { sed -n "s/^$1=//p" "$unit"; }
  case $* in
    'enable --now --no-block consul' | 'start --no-block consul')
      # A dash before the path makes the file optional.
      variables=$(setting EnvironmentFile | cut -c 2- | xargs grep -s '^[A-Z]' | xargs)
      setpriv --reuid "$(setting User)" --regid "$(setting Group)" --clear-groups sh -c "exec env $variables $(setting ExecStart)" \
        >>"$top/$HOSTNAME.log" 2>&1 </dev/null &
      echo $! >"$pid"
      ;;
    'reload consul') MAINPID=$(<"$pid") sh -c "$(setting ExecReload)" ;;
    'stop consul' | 'disable --now consul') ! kill "$(<"$pid")" 2>/dev/null || tail -f -s 0.1 --pid "$(<"$pid")" /dev/null ;;
    'restart consul') systemctl stop consul && systemctl start --no-block consul ;;
    'restart dnsmasq') dnsmasq --conf-dir=/etc/dnsmasq.d --no-resolv --pid-file ;;
    *) return 1 ;;
  esac
}

# The reader is root already.
sudo() { "$@"; }
export -f ssh scp systemctl sudo
unset -f praetor

# What the package installs. Overlays keep it inside the namespaces of this script.
install_package() {
  local directory program
  mkdir layers
  mount -t tmpfs tmpfs layers
  for directory in /etc /opt /usr/bin; do
    mkdir -p "layers$directory/upper" "layers$directory/work"
    mount -t overlay overlay -o "lowerdir=$directory,upperdir=$top/layers$directory/upper,workdir=$top/layers$directory/work" "$directory"
  done
  id consul || useradd --system --no-log-init --home-dir /opt/consul consul
  install -m 755 "$PRAETOR_BINARY" /usr/bin/praetor
  ln -sf praetor /usr/bin/consul
  for program in ssh systemctl; do
    rm -f "/usr/bin/$program"
    printf '#!/bin/bash\n%s\n%s "$@"\n' "$(declare -f "$program")" "$program" >"/usr/bin/$program"
    chmod +x "/usr/bin/$program"
  done
  mkdir -p /etc/consul.d /opt/consul /etc/dnsmasq.d
  printf '%s\n' '127.0.0.1 localhost' '10.0.0.1 s1' '10.0.0.2 s2' '10.0.0.3 s3' '10.0.0.4 s4' '10.0.0.5 s5' '10.0.0.6 s6' \
    '10.0.0.11 c1' '10.0.0.12 c2' '10.0.0.21 t1' '10.0.0.22 t2' '10.0.0.23 t3' '10.0.0.31 d1' '10.0.0.100 store' >hosts
  mount --bind hosts /etc/hosts
  echo 'nameserver 127.0.0.1' >resolv.conf
  cp --remove-destination resolv.conf /etc/ || mount --bind resolv.conf /etc/resolv.conf
  ip link add lan type bridge
  ip address add 10.0.0.100/24 dev lan
  ip link set lan up
}

# Leaves the directories of a machine as the package does. Only the backups differ from the page: the test cannot wait for an hour.
empty_machine() {
  install -d -o consul -g consul -m 750 "$1/etc/consul.d" "$1/opt/consul"
  find "$1/etc/consul.d" "$1/opt/consul" -mindepth 1 -delete
  cp "$api/Packaging/consul.d/consul.hcl" "$1/etc/consul.d"
  [[ $1 == [cd]* ]] || echo 'snapshot_agent { snapshot { interval = "5s" } }' >"$1/etc/consul.d/often.hcl"
}

add_machine() {
  local address
  address=$(awk -v h="$1" '$2 == h { print $1 }' hosts)
  ln -s "$1.machine" "$address.machine"
  empty_machine "$1"
  unshare --net --mount --uts sh -c "mount --bind $1/etc/consul.d /etc/consul.d && mount --bind $1/opt/consul /opt/consul &&
    hostname $1 && echo \$\$ >$1.machine && exec sleep infinity" &
  eventually test -s "$1.machine"
  ip link add "$1" type veth peer name eth0 netns "$(<"$1.machine")"
  ip link set "$1" master lan up
  ssh "$1" "ip link set lo up && ip link set eth0 up && ip address add $address/24 dev eth0"
}

add_machines() {
  local host
  for host in "${servers[@]}" s4 s5 c1 c2; do add_machine "$host"; done
  mkdir site
  echo 'hello from api' >site/index.html
  ssh c1 "python3 -m http.server 8080 -b 127.0.0.1 -d $top/site >/dev/null 2>&1 &"
}

is_read() {
  case $1 in
    'praetor members' | 'praetor doctor'* | 'praetor catalog '* | *list-peers | 'ssh c2 curl '* | 'ssh c1 dig '*) ;;
    'praetor members -'* | 'praetor acl token list '* | 'ssh d1 curl '*) ;;
    # Not a read, but the page says to repeat it.
    'praetor rotate mesh-ca -keep-active '*) ;;
    *) return 1 ;;
  esac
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

end_agent() {
  kill "-$2" "$(<"$1.pid")"
  eventually has_ended "$1"
}

lose() {
  local host
  for host in "$@"; do end_agent "$host" KILL; done
  for host in "$@"; do empty_machine "$host"; done
}

set_up_production() {
  check "the package is installed" install_package
  check "the machines share a network" add_machines
  follow production Write Copy Start A
}
