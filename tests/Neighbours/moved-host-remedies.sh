# shellcheck shell=bash
# For moved-federation.sh: the findings about a host's clock, disk, memory and release, in the manner of moved-remedies.sh.
# libfaketime moves the clock of one agent, and strace delays its system calls.
# shellcheck disable=SC2029,SC2033  # ssh is a function here
: "${hosts:?}" "${far:?}" "${top:?}" "${PRAETOR_PREVIOUS:?the last release, as .ci/previous prints it}"

# restart_with HOST [VARIABLE=VALUE...]
restart_with() { printf '%s\n' "${@:2}" >"$1/etc/consul.d/consul.env" && restart "$1"; }

set_clock() { echo "$2" >"$1.clock.new" && mv "$1.clock.new" "$1.clock"; }

give_own_clock() {
  set_clock "$1" +0
  # The library leaves files there.
  ssh "$1" mount -t tmpfs tmpfs /dev/shm
  restart_with "$1" "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" "FAKETIME_TIMESTAMP_FILE=$top/$1.clock" \
    FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
  eventually doctor_at "$1"
}

set_all_clocks() {
  local host
  for host in "${hosts[@]}" "${far[@]}"; do set_clock "$host" "$1"; done
}

token_ending_in() { praetor acl token create -service-identity=db "-expires-ttl=$1" -format=json | jq -er .AccessorID >ending.token; }
replace_ending_token() { token_for db && praetor acl token delete "-id=$(<ending.token)"; }

# This story needs a cluster of its own, because the clocks stay ahead.
of_clocks() {
  local host
  for host in "${hosts[@]}" "${far[@]}"; do check "$host gets a clock of its own" give_own_clock "$host"; done
  remedy s1 'ahead of that of' 'set_clock s2 +10m' 'set_clock s2 +0'
  remedy s1 'by their clocks' 'set_clock c1 -30d && ssh c1 systemctl restart consul' 'set_clock c1 +0'
  remedy s1 'token expires within' 'token_ending_in 25h; set_all_clocks +20h' replace_ending_token
  remedy c1 'was not renewed' 'set_agent_token c1 token_for other; set_all_clocks +71h' 'set_agent_token c1 node_token_for c1'
}

# change_disk HOST COMMAND: the command mounts or unmounts /opt/consul, and the data moves along.
change_disk() {
  ssh "$1" systemctl stop consul
  ssh "$1" "tar -C /opt -cSf $top/disk.tar consul && $2 && find /opt/consul -mindepth 1 -delete && tar -C /opt -xf $top/disk.tar"
  restart "$1"
}

resize_disk() { ssh "$1" mount -o "remount,size=$2" /opt/consul; }

# delay HOST CALLS TIME
delay() {
  strace -f -qq -o /dev/null -p "$(<"$1.pid")" -e "trace=$2" -e "inject=$2:delay_exit=$3" &
  echo $! >strace.pid
  eventually grep -E 'TracerPid:\s[1-9]' "/proc/$(<"$1.pid")/status"
}

end_delay() { kill "$(<strace.pid)" && eventually has_ended strace; }

slow_disk() {
  start_afresh s3
  delay s3 fdatasync "$1"
  rm -f enough
  (while [ ! -e enough ]; do write_keys 1 || true; sleep 0.2; done) >/dev/null 2>&1 &
}

# The doctor takes the median of up to four minutes. Many writes move it sooner.
speed_up_disk() { touch enough && end_delay && write_keys 500; }

snapshots=/opt/consul/praetor-move/raft/snapshots

stop_snapshots() {
  setting s3 'raft_snapshot_threshold = 10, raft_snapshot_interval = "5s"'
  reload s3
  ssh s3 chmod 500 "$snapshots"
  write_keys 50
}

damage_snapshot() {
  setting s3
  ssh s3 systemctl stop consul
  ssh s3 "ls -t $snapshots/*.snapshot | head -n 1 | xargs truncate -s 100"
  start s3
}

damage_last_write() {
  # One shell, so that the server writes nothing else in between.
  ssh t1 "curl -sSf -H 'X-Consul-Token: $(<cluster/management.token)' -X PUT -d last-write 127.0.0.1:8500/v1/kv/last && kill -9 $(<t1.pid)"
  eventually has_ended t1
  ssh t1 "grep -rl last-write /opt/consul/praetor-move/raft/wal | xargs sed -i s/last-write/lost-write/"
  start t1
}

of_disks() {
  check "s3 gets a disk of its own" change_disk s3 'mount -t tmpfs -o size=8g tmpfs /opt/consul'
  remedy s1 'The disk of the data directory has' 'resize_disk s3 250m' 'resize_disk s3 8g'
  check "s3 gets its former disk" change_disk s3 'umount /opt/consul'
  remedy s1 'Half of the fsyncs' 'slow_disk 250ms' speed_up_disk
  remedy s1 'not storing or applying the log' 'slow_disk 20s' speed_up_disk
  remedy s1 'Unable to write snapshots' stop_snapshots "ssh s3 chmod 700 $snapshots"
  remedy s1 'could not read one of its snapshots' damage_snapshot 'restart s3'
  remedy t1 'dropped a damaged last write' damage_last_write 'at t1 PUT kv/last last-write && restart t1'
}

# set_heap HOST MEBIBYTES
set_heap() { restart_with "$1" "DOTNET_GCHeapHardLimit=$(printf %x $(($2 << 20)))"; }

fill_memory() {
  set_heap s3 64
  setting s3 'limits { state { memory_percent = 10 } }'
  reload s3
  write_keys 200 100000
}

# The collector calls membarrier while it holds all threads. The writes must exceed a large processor cache, or it may not run.
pause_collector() {
  delay s3 membarrier 350ms
  write_keys 600 100000
  end_delay
}

set_raft_multiplier() {
  local host
  for host in s3 s2 s1; do
    setting "$host" "performance { raft_multiplier = $1 }"
    start_afresh "$host"
  done
}

of_memory() {
  remedy s1 'of memory are in use' fill_memory 'set_heap s3 4096; write_keys 200 100000'
  # The restarts alone would end this finding. No second pause follows, because its length would depend on the machine.
  remedy s1 'the garbage collector paused the server' pause_collector 'set_raft_multiplier 10'
  check "the keys are deleted" praetor kv delete -recurse filler/
  check "s3 gets its former heap" restart_with s3
  check "the servers get their former timeouts" set_raft_multiplier 5
}

run_previous_release() {
  # A copy, because the agent's user must be able to read it.
  install -D -m 0755 "$PRAETOR_PREVIOUS" previous/start
  ssh "$1" systemctl stop consul
  ssh "$1" mount --bind "$top/previous/start" /usr/bin/praetor
  start "$1"
}

upgrade() { ssh "$1" systemctl stop consul && ssh "$1" umount /usr/bin/praetor && restart "$1"; }

of_releases() { remedy s1 'runs another release' 'run_previous_release c2' 'upgrade c2'; }
