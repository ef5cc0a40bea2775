# shellcheck shell=bash
# For scripts that source it: publishes native binaries, and keeps those of commits for this machine.

# publish_native SOURCES FOLDER OPTION...: publishes the native binary into FOLDER, and fails on a finding in our own code.
publish_native() {
  local log=$2/publish.log
  mkdir -p "$2"
  dotnet publish "$1/api" -c Release -r linux-x64 -o "$2" -v m "${@:3}" >"$log" 2>&1 || { tail -n 40 "$log"; return 1; }
  if grep -E "(warning|error) (IL|CS|CA)[0-9]+" "$log"; then
    echo "findings in our own code"
    return 1
  fi
}

# commit_of NAME: prints the whole hash. A shallow clone fetches its history first.
commit_of() {
  git cat-file -e "$1^{commit}" 2>/dev/null || git fetch --quiet --unshallow >&2
  git rev-parse --verify "$1^{commit}"
}

# cache_of COMMIT: prints the folder in which this machine keeps what is built from that commit.
cache_of() { echo "${XDG_CACHE_HOME:-$HOME/.cache}/praetor/${1:0:12}"; }

# once COMMIT NAME MAKER: prints the path of a kept file. If it is missing, `MAKER COMMIT SOURCES FILE` makes it from that commit.
once() (
  set -e
  kept=$(cache_of "$1")/$2
  if [ ! -e "$kept" ]; then
    mkdir -p "$(dirname "$kept")"
    work=$(mktemp -d)
    # The file appears whole or not at all, also if this is stopped or runs twice at once.
    draft=$kept.$BASHPID
    trap 'rm -rf "$work" "$draft"' EXIT
    git archive "$1" | tar -x -C "$work"
    # Today's SDK builds it, whichever one it asks for.
    cp global.json "$work/"
    SOURCE_DATE_EPOCH=$(git log -1 --format=%ct "$1")
    export SOURCE_DATE_EPOCH
    "$3" "$1" "$work" "$draft" >&2
    mv "$draft" "$kept"
  fi
  echo "$kept"
)

make_binary() {
  publish_native "$2" "$2/out" "-p:BuildCommit=${1:0:8}" --disable-build-servers
  cp "$2/out/praetor" "$3"
}

# binary_of COMMIT: prints the path of its native binary, which is built once for a machine.
binary_of() { once "$1" praetor make_binary; }
