#!/usr/bin/env bash
# Follows api/Guides/common-programs.md on the cluster of production.md, and then lets instances, agents and jobs fail.
# Needs nginx, HAProxy, Patroni with python3-consul, PostgreSQL 15, cron, dnsmasq and libfaketime.
# Usage: common-programs.sh [STORY...], of those at the end of this file.
# shellcheck disable=SC2029,SC2032,SC2033  # ssh is a function here, and its shell knows the other functions
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/machines.sh"

clients=(c1 c2 c3)
upstream=/etc/nginx/conf.d/shop-upstream.conf

# The stand-in for systemd learns the units of this page. It starts none of them again.
eval "agent_$(declare -f systemctl)"
systemctl() {
  case $* in
    'reload nginx') nginx -s reload 2>>"$top/nginx.log" ;;
    'reload haproxy') haproxy -c -q -f /etc/haproxy/haproxy.cfg && kill -USR2 "$(</run/haproxy.pid)" ;;
    'enable --now shop-upstream') start_unit /etc/systemd/system/shop-upstream.service ;;
    'enable --now patroni') start_unit /lib/systemd/system/patroni.service ;;
    *) agent_systemctl "$@" ;;
  esac
}

start_unit() {
  local user name
  user=$(sed -n 's/^User=//p' "$1")
  user=${user:-root}
  name=$top/$HOSTNAME-$(basename "$1" .service)
  HOME=$(getent passwd "$user" | cut -d : -f 6) setpriv --reuid "$user" --regid "$user" --init-groups \
    sh -c "exec env $(sed -n 's/^Environment=//p' "$1") $(sed -n 's/^ExecStart=//p' "$1")" >>"$name.log" 2>&1 </dev/null &
  echo $! >"$name.pid"
}
export -f agent_systemctl systemctl start_unit

eval "production_$(declare -f is_read)"
is_read() {
  case $1 in
    'praetor watch '* | 'ssh c1 praetor watch '* | 'ssh c1 grep '* | 'ssh c1 "psql '* | 'curl '*) ;;
    *) production_is_read "$1" ;;
  esac
}

add_third_client() {
  echo '10.0.0.13 c3' >>hosts
  add_machine c3
  scp -rp cluster/clients/* c3:/etc/consul.d/
  ssh c3 'chown -R consul: /etc/consul.d && systemctl enable --now --no-block consul'
  eventually has_synced c3
}

# Each client gets empty directories of its own for what the programs write. All share /etc otherwise.
install_programs() {
  local host directory
  # A handler runs in sh, which does not get the functions of bash.
  printf '#!/bin/bash\n%s\nsystemctl "$@"\n' "$(declare -f agent_systemctl start_unit systemctl)" >/usr/bin/systemctl
  : >/etc/crontab
  : >>/etc/environment
  for host in "${clients[@]}"; do
    for directory in /run /var/log /var/spool/cron /var/lib/nginx /var/lib/postgresql /usr/local/sbin /etc/cron.d /etc/patroni; do
      ssh "$host" mount -t tmpfs -o mode=755 tmpfs "$directory"
    done
    : >"$host.environment"
    ssh "$host" "mount --bind $top/$host.environment /etc/environment && mkdir /var/log/nginx /run/haproxy &&
      install -d -o postgres /run/postgresql /var/lib/postgresql"
  done
  ssh c1 'nginx && haproxy -W -f /etc/haproxy/haproxy.cfg -p /run/haproxy.pid' >>programs.log 2>&1
}

# The program shop, which tells its host and port.
start_shop() {
  cat >"$1-shop.conf" <<END
pid /run/shop.pid;
events {}
http { server { $(printf 'listen %s; ' {9001..9006}) return 200 "$1:\$server_port\n"; } }
END
  ssh "$1" nginx -c "$top/$1-shop.conf" >>programs.log 2>&1
}

stop_shop() { ssh "$1" nginx -c "$top/$1-shop.conf" -s stop; }

# balances PORT PATTERN: the answers of 60 calls are exactly the instances that match.
balances() {
  diff <(curl -s -m 20 "http://c1:$1/?[1-60]" | sort -u) <(printf '%s\n' c{2,3}:{9001..9006} | grep "$2")
}

both_balance() { eventually balances 8001 "$1" && eventually balances 8002 "$1"; }
status_is() { is "$2" curl -s -m 20 -o /dev/null -w '%{http_code}' "http://c1:$1/"; }
nginx_lists() { is "$1" grep -c 900 "$upstream"; }

haproxy_uses() { is "$1" count_haproxy_servers; }

count_haproxy_servers() {
  ssh c1 python3 <<'END'
import socket
with socket.socket(socket.AF_UNIX) as admin:
    admin.connect("/run/haproxy/admin.sock")
    admin.sendall(b"show stat\n")
    rows = [line.split(",") for line in admin.makefile() if line.startswith("shop,shop")]
print(sum(row[17].startswith("UP") for row in rows))
END
}

loses_a_host() {
  stop_shop c3
  eventually nginx_lists 6
  eventually haproxy_uses 6
  both_balance c2
}

loses_all() {
  stop_shop c2
  eventually grep 'shop has no healthy instance' c1-shop-upstream.log
  ssh c1 nginx -t
  eventually status_is 8001 502
  eventually status_is 8002 503
}

regains_all() {
  start_shop c2
  start_shop c3
  both_balance .
}

# A name that does not resolve would make nginx refuse its whole configuration.
takes_only_addresses() {
  local address
  for address in no.such.host '10.0.0.12:1; }' fd00::7; do
    jq -n --arg address "$address" '{Node: "elsewhere", Address: "10.0.0.99", Service: {Service: "shop", Address: $address, Port: 80}}
      | .Service.ID = ($address | @base64)' |
      ssh c1 "curl -sSf -H 'X-Consul-Token: $(<cluster/management.token)' -T - 127.0.0.1:8500/v1/catalog/register"
  done
  eventually grep -F 'server [fd00::7]:80;' "$upstream"
  is 13 grep -c '^server' "$upstream"
  ssh c1 nginx -t
}

balancers() {
  check "shop runs on c2" start_shop c2
  check "and on c3" start_shop c3
  follow common-programs Register nginx HAProxy
  check "without a token, the watch gets an empty list" is '[]' ssh c1 'praetor watch -type=service -service=shop 2>/dev/null'
  check "HAProxy has all twelve instances at once" eventually haproxy_uses 12
  check "both leave the instances of a host when they die" loses_a_host
  check "without any instance, both answer with an error, and nginx has a valid configuration" loses_all
  check "both find the instances again" regains_all
  check "nginx gets an IPv6 address, but no other text" takes_only_addresses
}

sql() { ssh c1 "psql 'host=primary.db.service.consul user=postgres target_session_attrs=read-write connect_timeout=5' -Atc '$1'"; }
primary_is() { is "$1" sql 'select inet_server_addr()'; }
replica_has_row() { is 7 ssh c1 "psql -h replica.db.service.consul -U postgres -Atc 'select * from kept'"; }

stores_a_row() {
  sql 'create table kept as select 7'
  eventually replica_has_row
}

lock_of_database() { at c1 GET kv/service/db/leader | jq -er '.[0].Session'; }

outlives_its_agent() {
  local session
  session=$(lock_of_database)
  ssh c3 systemctl restart consul
  eventually at c3 GET kv/service/db/leader
  eventually primary_is 10.0.0.13
  is "$session" lock_of_database
}

fails_over() {
  ssh c3 ip link set eth0 down
  patience=180 eventually primary_is 10.0.0.12
  is 7 sql 'select * from kept'
  ssh c3 ip link set eth0 up
  patience=180 eventually replica_has_row
}

database() {
  follow runbooks/port-53 dnsmasq
  follow common-programs PostgreSQL
  check "a row that is written by the primary's name reaches the replica" stores_a_row
  check "the primary's lock outlives a restart of its agent" outlives_its_agent
  check "the name follows when the primary's host is cut off, and that host returns as a replica" fails_over
}

# start_cron HOST SECONDS: for cron and its jobs, it is 3:00 after so many seconds.
start_cron() {
  local offset=$(($(date -d 'tomorrow 3:00' +%s) - $(date +%s) - $2))
  printf '%s\n' "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" "FAKETIME=+$offset" FAKETIME_DONT_FAKE_MONOTONIC=1 \
    FAKETIME_FORCE_MONOTONIC_FIX=0 >"$1.environment"
  ssh "$1" "env $(xargs <"$1.environment") cron"
}

# Beside the job of the page, each host has one with only a lock. That shows that these clocks would repeat a job.
start_crons() {
  local host seconds=5
  for host in "${clients[@]}"; do
    printf '#!/bin/sh\nhostname >>%s\n' "$top/report.runs" | ssh "$host" install /dev/stdin /usr/local/sbin/make-report
    echo "0 3 * * * root praetor lock -token-file=/etc/once.token -timeout=1s jobs/plain 'hostname >>$top/plain.runs'" |
      ssh "$host" 'cat >/etc/cron.d/plain'
    start_cron "$host" "$seconds"
    seconds=$((seconds + 8))
  done
}

reports_once() {
  local host
  for host in "${clients[@]}"; do eventually ssh "$host" "grep 'report .*: done by c1' /var/log/report.log"; done
  is c1 cat report.runs
}

runs_once_in_a_race() {
  local host racers=()
  for host in "${clients[@]}"; do
    ssh "$host" "once race first 'hostname >>$top/race.runs'" &
    racers+=($!)
  done
  for host in "${racers[@]}"; do wait "$host"; done
  is 1 grep -c . race.runs
}

fails_with_its_lock() {
  local job
  ssh c1 "once lost first 'touch $top/lost.began; sleep 600'" &
  job=$!
  eventually test -e lost.began
  at c1 PUT "session/destroy/$(at c1 GET kv/jobs/lost/.lock | jq -er '.[0].Session')"
  fails wait "$job"
}

jobs_of_cron() {
  follow common-programs Cron
  check "cron runs on three hosts, whose clocks are 8 s apart" start_crons
  check "all three start the job, and it runs once" reports_once
  check "with only a lock, it runs three times" eventually is 3 grep -c . plain.runs
  check "it runs once if all start at the same moment" runs_once_in_a_race
  check "a job that loses its lock counts as failed" fails_with_its_lock
}

set_up_production
check "a third client joins" add_third_client
check "the clients have the programs" install_programs
[ $# -gt 0 ] || set -- balancers jobs_of_cron database
for story in "$@"; do "$story"; done
