#!/usr/bin/env bash
# Agents without retry_join: client agents and a WAN that were joined by hand. Their servers are lost. They must stay out of a cluster that
# takes those addresses, and return to servers that are rebuilt and restored as runbooks/restore.md says.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/common.sh"

# The WAN finds failures sooner than by default. All clusters have the same management token, so that only gossip keeps them apart.
# The down policy lets an agent without servers list its members.
tokens="tokens { initial_management = \"$management\", agent = \"$management\", replication = \"$management\" }"
settings="acl { $acl, down_policy = \"allow\", enable_token_replication = true, $tokens }
  primary_datacenter = \"dc1\", gossip_wan { probe_interval = \"1s\", probe_timeout = \"500ms\" }"

# start NAME HOST FLAG...: an agent at 127.0.0.HOST.
start() {
  "$PRAETOR_BINARY" agent "-node=$1" "-bind=127.0.0.$2" "-client=127.0.0.$2" "-data-dir=$1" "-hcl=$settings" "${@:3}" >>"$1.log" 2>&1 &
  echo $! >"$1.pid"
  eventually curl -sS -m 5 "http://127.0.0.$2:8500/v1/agent/ready"
}

has_ended() { ! kill -0 "$(<"$1.pid")"; }

end() {
  local name
  for name in "$@"; do kill -KILL "$(<"$name.pid")"; done
  for name in "$@"; do eventually has_ended "$name"; done
}

at() { agent=127.0.0.$1 "${@:2}"; }

# lists HOST QUERY NAMES: the members that are alive there.
lists() { at "$1" answers "agent/members$2" "[.[] | select(.Status == 1) | .Name] | sort | join(\" \") == \"$3\""; }

has_color() { [ "$(at "$1" api GET 'kv/color?raw&dc=dc1')" = blue ]; }

# start_servers NAME: NAME1 to NAME3, which know only each other.
start_servers() {
  local each
  for each in 1 2 3; do start "$1$each" "1$each" -server -bootstrap-expect=3 -retry-join=127.0.0.1{1,2,3}; done
  eventually at 11 api GET acl/token/self
}

set_up() {
  start_servers s
  start c1 1
  start c2 2
  start far 21 -server -bootstrap -datacenter=dc2
  eventually at 11 api PUT agent/join/127.0.0.1
  eventually at 12 api PUT agent/join/127.0.0.2
  at 11 api PUT 'agent/join/127.0.0.21?wan=1'
  eventually at 1 api PUT kv/color blue
  eventually has_color 21
  eventually lists 21 '?wan=1' 'far.dc2 s1.dc1 s2.dc1 s3.dc1'
  eventually grep -x 'alive: s3 .*' c2/serf/local.snapshot
  eventually grep -x 'alive: c1 .*' c2/serf/local.snapshot
  praetor snapshot save backup.snap
}

lose_servers() {
  end c2 s1 s2 s3
  rm -r s1 s2 s3
  eventually lists 1 '' c1
  eventually lists 21 '?wan=1' far.dc2
}

has_met_stranger() { grep 'Not joining the last address' "$1.log"; }

keep_apart() {
  local name
  for name in c1 c2 far; do eventually has_met_stranger "$name"; done
  lists 11 '' 'bank1 bank2 bank3'
  lists 11 '?wan=1' 'bank1.dc1 bank2.dc1 bank3.dc1'
  lists 1 '' 'c1 c2'
  lists 21 '?wan=1' far.dc2
}

are_back() {
  eventually lists 11 '' 'c1 c2 s1 s2 s3'
  eventually lists 21 '?wan=1' 'far.dc2 s1.dc1 s2.dc1 s3.dc1'
}

check "two client agents and a second datacenter are joined by hand" set_up
check "the servers are lost, and one client agent stops" lose_servers
check "another cluster takes the addresses of the servers" start_servers bank
check "that client agent starts again" start c2 2
check "neither client agent nor the WAN joins that cluster" keep_apart
check "it ends" end bank1 bank2 bank3
begun=$SECONDS
check "new servers start with the old names and addresses" start_servers s
check "the client agents and the WAN return" are_back
echo "        $((SECONDS - begun)) s"
check "the snapshot is restored through a client agent" eventually praetor snapshot restore backup.snap
for host in 1 2 21; do check "the key is back at 127.0.0.$host" eventually has_color "$host"; done
