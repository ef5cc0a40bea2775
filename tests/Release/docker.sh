#!/usr/bin/env bash
# Follows api/Guides/containers.md under a real Docker engine, and tries both archives, and the entry point with mounted files.
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/engine.sh"
# shellcheck source=../Neighbours/reader.sh
source "$api/../tests/Neighbours/reader.sh"

is_read() { [[ $1 =~ \ consul\ (members|catalog|kv\ get) || $1 == *curl* ]]; }

readme_agrees() {
  grep -E '^    docker ' "$api/../README.md" | sed 's/^    /    $ /; s/ *#.*//' >readme.lines
  [ -s readme.lines ]
  is '' comm -23 <(sort readme.lines) <(sort "$api/Guides/containers.md")
}

user_of() { docker image inspect --format '{{.Config.User}}' "$1"; }

both_variants_load() {
  docker load --input "$(released 'praetor_*_linux_x64.oci.tar')"
  is 100:1000 user_of "$image-nonroot"
  is 0:0 user_of "$image"
}

skopeo_copies() {
  skopeo copy "oci-archive:$(released 'praetor_*_linux_x64.root.oci.tar')" docker-daemon:copied:1
  docker run --rm copied:1 version
}

# start_configured OPTION...: an agent whose variable sets the keys both and variable of its node's metadata.
start_configured() {
  remove_containers
  docker run --detach --name agent --env 'CONSUL_LOCAL_CONFIG={"node_meta": {"both": "variable", "variable": "yes"}}' "$@" agent -dev
}

metadata() { docker exec agent curl -sSf http://127.0.0.1:8500/v1/agent/self | jq -r '.Meta | "\(.both) \(.variable) \(.file)"'; }

write_own_file() {
  rm -rf config
  mkdir config
  echo '{"node_meta": {"both": "file", "file": "yes"}}' | tee own.json >config/local.json
}

# both_apply OPTION...: the options mount config/local.json, and end with the image.
both_apply() {
  write_own_file
  start_configured "$@"
  patience=20 eventually is 'variable yes yes' metadata
  docker exec agent consul reload
  is 'variable yes yes' metadata
  docker logs agent 2>&1 | grep -F 'Both apply'
  cmp own.json config/local.json
}

replacement_is_told() {
  write_own_file
  start_configured --volume "$PWD/config:/consul/config" "$image"
  patience=20 eventually is 'variable yes null' metadata
  docker restart agent
  patience=20 eventually is 'variable yes null' metadata
  is 1 grep -c 'has replaced other settings' <(docker logs agent 2>&1)
}

copy_ends_with_variable() {
  local mounts=(--volume settings:/consul/config --volume "$PWD/own.json:/consul/config/local.json")
  docker run --rm "${mounts[@]}" --env 'CONSUL_LOCAL_CONFIG={}' "$image" test -s /consul/config/local.variable.json
  is local.json docker run --rm "${mounts[@]}" "$image" ls /consul/config
}

other_program_is_refused() {
  local status=0
  docker run --rm --read-only --env 'CONSUL_LOCAL_CONFIG={}' "$image" sh -c true >refused.out 2>&1 || status=$?
  grep -F 'cannot write to /consul/config' refused.out
  [ "$status" = 1 ]
}

add_compose_plugin
ln -s "$PRAETOR_RELEASE"/*.oci.tar .
cp "$PRAETOR_RELEASE/compose.yaml" .
follow containers Load One A
check "the README's commands are among these" readme_agrees

load_image
check "the variants load under two tags" both_variants_load
check "skopeo still copies an archive to the engine" skopeo_copies

file=$PWD/config/local.json:/consul/config/local.json
check "CONSUL_LOCAL_CONFIG applies beside a mounted local.json" both_apply --volume "$file" "$image"
check "beside a read-only one" both_apply --volume "$file:ro" "$image-nonroot"
check "beside a read-only directory" both_apply --volume "$PWD/config:/consul/config:ro" "$image"
check "and in a read-only container" both_apply --volume "$file" --read-only --cap-drop ALL "$image-nonroot"
check "it says once that it replaces the local.json of a writable directory" replacement_is_told
check "its copy beside a mount ends with the variable" copy_ends_with_variable
check "a program that could not get it does not start" other_program_is_refused
