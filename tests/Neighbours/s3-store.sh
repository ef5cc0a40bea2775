# shellcheck shell=bash
# An S3 store for tests: SeaweedFS, whose `weed` must be in the PATH. Source this only in network and process namespaces of the test's
# own: the store takes fixed ports, and ends with the namespace.

# s3 METHOD PATH [OPTION...]: a signed request to the store, with options of curl.
s3() {
  curl -sS --fail-with-body -m 120 --noproxy '*' --aws-sigv4 "aws:amz:$AWS_REGION:s3" -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
    -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X "$1" "${@:3}" "$AWS_ENDPOINT_URL/$2"
}

# start_s3_store ADDRESS: serves the empty bucket `backups` at port 8333, with ./s3-store and ./s3-store.log, and exports the AWS_*
# variables for it. The keys `reader` and `writer` have the same secret. The first may not write, and the second may not read.
start_s3_store() {
  local folder=$PWD/s3-store end=$((SECONDS + 120))
  unset "${!AWS_@}"
  export AWS_ACCESS_KEY_ID=praetor AWS_SECRET_ACCESS_KEY=secret-of-the-test-store AWS_REGION=us-east-1
  export AWS_ENDPOINT_URL=http://$1:8333 AWS_EC2_METADATA_DISABLED=true
  mkdir -p "$folder"
  jq -n '{praetor: ["Admin", "Read", "Write", "List"], reader: ["Read", "List"], writer: ["Write", "List"]} | to_entries
    | {identities: map({name: .key, actions: .value, credentials: [{accessKey: .key, secretKey: env.AWS_SECRET_ACCESS_KEY}]})}' \
    >"$folder/keys.json"
  # It has sockets with fixed names in /tmp, so it gets a /tmp of its own. Its executable and its folder may lie in the real one.
  env -i -C "$folder" PATH="$PATH" unshare --mount sh -c 'mount -t tmpfs tmpfs /tmp && exec /proc/self/fd/3 "$@"' weed \
    server -ip="$1" -dir=/proc/self/cwd -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=256 -volume.max=32 \
    -volume.minFreeSpace=0 -s3 -s3.config=keys.json -s3.port.iceberg=0 3<"$(command -v weed)" >s3-store.log 2>&1 &
  until { s3 PUT backups || true; s3 PUT backups/ready -d x && s3 DELETE backups/ready; } >"$folder/ready.out" 2>&1; do
    [ "$SECONDS" -lt "$end" ] || { tail "$folder/ready.out" s3-store.log; return 1; }
    sleep 0.5
  done
}
