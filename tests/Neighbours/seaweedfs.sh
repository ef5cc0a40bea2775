#!/usr/bin/env bash
# Servers and `snapshot agent` save to SeaweedFS, and `snapshot restore` reads from it.
# shellcheck source-path=SCRIPTDIR
here=$(realpath "$(dirname "$0")")
source "$here/s3-store.sh"
source "$here/common.sh"

mkdir scratch
export TMPDIR=$PWD/scratch
start_s3_store 127.0.0.9
touch fault
python3 "$here/s3-relay.py" 127.0.0.9 >relay.log 2>&1 &
relayed=-aws-s3-endpoint=http://127.0.0.9:8334

# keys PREFIX: the keys in a folder of the bucket.
keys() { s3 GET "backups?list-type=2&prefix=$1%2F" | { grep -oP '(?<=<Key>)[^<]+' || true; }; }
has() { [ "$(keys "$1" | grep -c "$2")" = "$3" ]; }
save() { praetor snapshot agent -interval=0 -retain=1 -aws-s3-bucket=backups -aws-s3-key-prefix="$1" "${@:2}"; }

# says TEXT COMMAND...: the command prints the text, whatever its exit code. `fails` also demands a failure.
says() { "${@:2}" >said 2>&1 && ended=0 || ended=$?; tee -a commands.log <said; grep -qF -- "$1" said; }
fails() { says "$@" && [ "$ended" != 0 ]; }

# start_servers BUCKET: replaces all servers by three with empty disks. The bucket is in a file of its own.
start_servers() {
  [ ! -e pids ] || xargs kill -9 <pids
  eventually fails 'connect' curl -sS http://127.0.0.1:8500
  rm -rf pids s[123]
  cat >bucket.hcl <<END
snapshot_agent {
  aws_storage {
    s3_bucket         = "$1"
    s3_endpoint       = "$AWS_ENDPOINT_URL"
    access_key_id     = "$AWS_ACCESS_KEY_ID"
    secret_access_key = "$AWS_SECRET_ACCESS_KEY"
  }
}
END
  for n in 1 2 3; do
    echo "snapshot_agent { snapshot { interval = \"3s\", retain = 2 } local_storage { path = \"s$n/backups\" } }" >"s$n.hcl"
    env -u AWS_SECRET_ACCESS_KEY "$PRAETOR_BINARY" agent -server -bootstrap-expect=3 -node="s$n" -bind="127.0.0.$n" -client="127.0.0.$n" \
      -retry-join=127.0.0.1 -retry-interval=1s -data-dir="s$n" -config-file="s$n.hcl" -config-file=bucket.hcl -log-level=debug \
      >>"s$n.log" 2>&1 &
    echo $! >>pids
  done
  eventually answers catalog/nodes 'length == 3'
}

has_file() { compgen -G "s?/backups/*$1"; }
# A follower asks the leader every 10 s, and the newest backup may then be 3 s old.
is_fresh() { answers agent/metrics '.Gauges[] | select(.Name | endswith("backup.age")) | .Value < 14'; }

missing_bucket() {
  start_servers missing
  praetor kv put color blue
  eventually has_file .snap
  eventually says NoSuchBucket praetor doctor
  grep -q 'Snapshot failed.*NoSuchBucket' s?.log
}

both_places() {
  start_servers backups
  praetor kv put color red
  eventually has consul-snapshot 'snap$' 2
  eventually has consul-snapshot "$(keys consul-snapshot | sed -n 1p)" 0
  has_file .snap
  # Without news of a backup, the age counts from the start.
  sleep 15
  for n in 1 2 3; do agent=127.0.0.$n eventually is_fresh; done
}

lost_servers() {
  start_servers backups
  local good
  good=$(keys consul-snapshot | grep 'snap$')
  praetor kv put early write
  eventually has consul-snapshot unrestored 2
  eventually says "s3://backups/$(tail -n 1 <<<"$good")" praetor doctor
  [ "$(keys consul-snapshot | grep 'snap$')" = "$good" ]
  [ -z "$(has_file .snap)" ]
  says "Newest good snapshot: s3://backups/$(tail -n 1 <<<"$good")" praetor snapshot restore s3://backups/consul-snapshot/
  [ "$(praetor kv get color)" = red ]
  eventually has consul-snapshot unrestored 0
  api GET agent/self >self.log
}

# The other checks need no schedule.
lone_server() {
  xargs kill -9 <pids
  eventually fails 'connect' curl -sS http://127.0.0.1:8500
  "$PRAETOR_BINARY" agent -dev >dev.log 2>&1 &
  eventually praetor kv put color green
}

paged_list() {
  s3 PUT 'backups/paged/consul-0-[1-1100]' -d other
  save paged
  save paged | tee saved
  [ "$(s3 GET 'backups?list-type=2&prefix=paged%2Fconsul-1' | grep -o '<Key>' | wc -l)" = 1 ]
  s3 PUT backups/paged/consul-9000000000000000000.snap -d damaged
  says "Newest good snapshot: $(grep -o 's3://.*snap' saved)" praetor snapshot inspect s3://backups/paged/
  grep 'Skipped the damaged' said
}

names() {
  save 'a b+c/ü=%41&'
  praetor snapshot inspect 's3://backups/a b+c/ü=%41&/'
  for _ in 1 2; do save '' -aws-s3-static-snapshot-name=static/latest; done
  [ "$(keys static)" = static/latest ]
  praetor snapshot restore s3://backups/static/latest
}

refusals() {
  fails 'NoSuchBucket. Check the name' save refused -aws-s3-bucket=missing
  AWS_ACCESS_KEY_ID=nobody fails 'does not know this access key' save refused
  AWS_SECRET_ACCESS_KEY=wrong fails 'Check the secret access key' save refused
  AWS_ACCESS_KEY_ID=reader fails s3:PutObject save refused
  AWS_ACCESS_KEY_ID=writer fails s3:GetObject save refused
  has refused consul- 0
  fails 'A prefix must end with a slash' praetor snapshot restore s3://backups/nothing
  fails 'has no good snapshot' praetor snapshot restore s3://backups/nothing/
}

in_parts() {
  for n in $(seq 40); do
    head -c 500000 /dev/urandom >value
    curl -sSf -T value "http://127.0.0.1:8500/v1/kv/large/$n"
  done
  for _ in 1 2; do save large "$relayed"; done
  has large consul- 1
  praetor kv delete -recurse large
  praetor snapshot restore s3://backups/large/
  api GET 'kv/large/40?raw' | cmp - value
}

# broken FAULT TEXT
broken() {
  local before uploads
  before=$(keys large)
  echo "$1" >fault
  fails "$2" save large "$relayed"
  [ "$(keys large)" = "$before" ]
  uploads=$(s3 GET 'backups?uploads=')
  [[ $uploads != *'<UploadId>'* ]]
}

nothing_left() {
  [ -z "$(find scratch -name '*.snap*')" ]
  ! grep -F "$AWS_SECRET_ACCESS_KEY" s?.log self.log commands.log
}

check "doctor names a missing bucket, and the directory still gets snapshots" missing_bucket
check "the leader saves to its directory and to the bucket, and removes old snapshots" both_places
check "empty servers push no snapshot out, and the newest is restored" lost_servers
check "a lone server starts" lone_server
check "retention and restore see the second page of a list" paged_list
check "odd prefixes and a static name work" names
check "each refusal says what to do" refusals
check "20 MB go up in parts, and come back" in_parts
check "a broken upload is aborted, and the last snapshot stays" broken cut 'cannot upload'
check "a snapshot that reads back changed is removed, and the last one stays" broken flip 'differs from what was uploaded'
check "no draft stays, and no secret is shown" nothing_left
