# shellcheck shell=bash
# Checks that print one line each.

# check TEXT COMMAND...: prints one line, and ends the script if the command fails.
check() {
  local text=$1 status
  shift
  # Not in a condition: there, bash would go on after a failure inside the command.
  set +e
  (set -e; "$@") >check.out 2>&1
  status=$?
  set -e
  [ "$status" = 0 ] || { echo "FAILED  $text"; tail -n 30 check.out; exit 1; }
  echo "ok      $text"
}

# eventually COMMAND...: repeats a read until it succeeds, for 90 seconds at most, or as many as $patience says.
eventually() {
  local end=$((SECONDS + ${patience:-90}))
  until "$@" >eventually.out 2>&1; do
    [ "$SECONDS" -lt "$end" ] || { echo "still fails: $*"; cat eventually.out; return 1; }
    sleep 0.5
  done
}
