#!/bin/sh
# The entry point of the image. It takes the arguments and variables of Consul's (api/Guides/containers.md).
set -eu

data=${CONSUL_DATA_DIR:-/consul/data}
config=${CONSUL_CONFIG_DIR:-/consul/config}
owner=${CONSUL_UID:-100}
group=${CONSUL_GID:-1000}
# The agent reads a directory in the order of the names, so this file overrides local.json.
beside_mount=$config/local.variable.json

say() { echo "==> $*" >&2; }
fail() { say "$@"; exit 1; }

address_of() {
  ip -o -4 address show dev "$1" 2>/dev/null | awk -F '[ /]+' 'NR == 1 { print $4 } END { exit NR == 0 }' ||
    fail "The interface $1 has no IPv4 address. These have one: $(ip -o -4 address | awk '{ print $2 }' | xargs)"
}

cannot_write() {
  fail "User $(id -u) cannot write to $1. Mount it writable, and run chown $(id -u):$(id -g) on it or start the container with --user 0."
}

need_writable() { [ -w "$1" ] || [ ! -e "$1" ] || cannot_write "$1"; }

# Replaces the file, and never writes into it: a mounted one belongs to the host. The new one may hold tokens.
write_local_config() { (umask 077 && rm -f "$1" && printf '%s\n' "$CONSUL_LOCAL_CONFIG" >"$1") 2>/dev/null; }

# Puts CONSUL_LOCAL_CONFIG where the command finds it. Takes the first argument of the container.
store_local_config() {
  earlier=$CONSUL_LOCAL_CONFIG
  [ ! -s "$config/local.json" ] || earlier=$(cat "$config/local.json" 2>/dev/null) || true
  if write_local_config "$config/local.json"; then
    # The file loses its last line breaks above, so the variable must lose them, too.
    [ "$(printf %s "$earlier")" = "$(printf %s "$CONSUL_LOCAL_CONFIG")" ] ||
      say "CONSUL_LOCAL_CONFIG has replaced other settings in $config/local.json. Give a file of your own another name."
  elif write_local_config "$beside_mount"; then
    say "$config/local.json cannot be replaced, so CONSUL_LOCAL_CONFIG is in $beside_mount. Both apply, and the variable wins."
  elif [ "$1" = agent ] && spare=$(mktemp -d -p /dev/shm 2>/dev/null) && write_local_config "$spare/local.json"; then
    local_config=-config-file=$spare/local.json
    say "$config is not writable, so CONSUL_LOCAL_CONFIG is in $spare/local.json. Both apply, and the variable wins."
  else
    cannot_write "$config"
  fi
}

# Praetor ends with 127 for a word that is none of its commands.
is_for_praetor() {
  case $1 in
    -* | agent) ;;
    *) consul "$1" -help >/dev/null 2>&1 || [ $? != 127 ] ;;
  esac
}

# Gives the directories to the user, and runs this script again as that user.
leave_root() {
  /usr/bin/setpriv --reuid="$owner" --regid="$group" --clear-groups true 2>/dev/null ||
    fail "The container lacks the capabilities SETUID and SETGID to drop root. Start it with --user $owner:$group."
  for directory in "$data" "$config"; do
    # It may be missing or read-only. need_writable reports the cases in which that matters.
    { [ "$(stat -c %u "$directory")" = "$owner" ] || chown "$owner:$group" "$directory"; } 2>/dev/null || true
  done
  # Those of --group-add stay.
  groups=$group
  for added in $(id -G); do [ "$added" = 0 ] || groups=$groups,$added; done
  [ "${HOME:-/root}" != /root ] || export HOME=/consul
  keep=${CONSUL_ALLOW_PRIVILEGED_PORTS+,+net_bind_service}
  unset CONSUL_ALLOW_PRIVILEGED_PORTS
  exec /usr/bin/setpriv --reuid="$owner" --regid="$group" --groups="$groups" --inh-caps="-all$keep" --ambient-caps="-all$keep" "$0" "$@"
}

case ${1:-consul} in
  consul | praetor) program=${1:-consul} ;;
  *) if is_for_praetor "$1"; then program=implied; else program=other; fi ;;
esac

if [ "$(id -u)" != 0 ]; then
  [ "${CONSUL_UID:-$(id -u)}:${CONSUL_GID:-$(id -g)}" = "$(id -u):$(id -g)" ] ||
    say "CONSUL_UID and CONSUL_GID have no effect unless the container starts with --user 0."
  [ -z "${CONSUL_ALLOW_PRIVILEGED_PORTS+set}" ] ||
    say "CONSUL_ALLOW_PRIVILEGED_PORTS has no effect unless the container starts with --user 0."
elif [ "$program" != other ] && [ "$owner" != 0 ] && [ -z "${CONSUL_DISABLE_PERM_MGMT+set}" ]; then
  leave_root "$@"
fi

# A copy from an earlier start would outlive the variable, or the mount that it made way for.
rm -f "$beside_mount" 2>/dev/null || true
local_config=
[ -z "${CONSUL_LOCAL_CONFIG:-}" ] || store_local_config "${1:-}"

if [ "${1:-}" = agent ]; then
  shift
  bind=${CONSUL_BIND:-${CONSUL_BIND_INTERFACE:+-bind=$(address_of "$CONSUL_BIND_INTERFACE")}}
  client=${CONSUL_CLIENT:-${CONSUL_CLIENT_INTERFACE:+-client=$(address_of "$CONSUL_CLIENT_INTERFACE")}}
  case " $* " in
    *" -dev "* | *-data-dir*) ;;
    *) need_writable "$data" ;;
  esac
  # shellcheck disable=SC2086 # A flag and its value may be two words.
  set -- agent "-data-dir=$data" "-config-dir=$config" $local_config $bind $client "$@"
fi

if [ "$program" = implied ] || [ $# = 0 ]; then set -- consul "$@"; fi
# tini passes signals on, and collects the orphans of script checks.
exec tini -s -- "$@"
