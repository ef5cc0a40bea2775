# shellcheck shell=bash
# For scripts that source it: named stages. A failure ends only its stage. Each stage keeps its log, and the end names all failures.
#
# A stage that exits with 75 has no verdict: the machine was too busy to judge time (tests/Lab/README.md).
# PRAETOR_PROOF names the folder of a proof. The logs then go there, and a stage that has passed there does not run again.

NO_VERDICT=75
# How many stages that mostly wait run at once. A third would leave two cores little room.
LANES=2
# The first lines of a failed test, or a line with which a script or a compiler reports a fault.
FAULT_LINE='^  Failed |VIOLATION|^FAIL|: error |TOO (MANY|LARGE)|^skipped, but'

# begin_stages FOLDER NAME: the logs go to FOLDER/NAME.
begin_stages() {
  logs=${PRAETOR_PROOF:-$1}/$2
  mkdir -p "$logs"
  # A file, because stages may run beside each other in subshells. Each run has its own, so that none erases the failures of another.
  outcomes=$(mktemp)
  in_lanes=()
  trap 'exit 130' INT
  trap 'exit 143' TERM
}

# choose_stages KNOWN GIVEN...: sets the array chosen to the given names, or else to all. KNOWN is a list with spaces.
choose_stages() {
  local known=$1 name
  shift
  read -ra chosen <<<"${*:-$known}"
  for name in "${chosen[@]}"; do
    [[ " $known " == *" $name "* ]] || { echo "Unknown stage: $name. There are: $known" >&2; exit 2; }
  done
}

is_chosen() { [[ " ${chosen[*]} " == *" $1 "* ]]; }

# note NAME OUTCOME DETAIL
note() {
  printf '%s\t%s\t%s\n' "$@" >>"$outcomes"
  printf -- '-- %s: %s (%s), %d s in all\n' "$@" $SECONDS
}

outcome_of() { awk -F '\t' -v name="$1" '$1 == name { print $2 }' "$outcomes"; }

# follow FILE: prints it as it grows, until the process ends whose id it reads.
follow() {
  local pid
  read -r pid
  tail --lines=+1 --follow --sleep-interval=0.1 --pid="$pid" "$1"
}

# prepare NAME COMMAND...: a stage that makes what others need, and so runs again when a proof goes on.
# Do not call it in a condition: there, bash would go on after a failure inside the command.
prepare() {
  await_lanes
  local name=$1 log=$logs/$1.log began=$SECONDS status
  printf '\n== %s\n' "$name"
  : >"$log"
  set +e
  # The output goes to a file: a pipe would stay open as long as a process that a failed stage has left behind.
  (echo "$BASHPID"; exec </dev/null >>"$log" 2>&1; set -e; "${@:2}") | follow "$log"
  status=${PIPESTATUS[0]}
  set -e
  case $status in
    0) note "$name" passed "$((SECONDS - began)) s" ;;
    "$NO_VERDICT") note "$name" "NO VERDICT" "$((SECONDS - began)) s" ;;
    *) note "$name" FAILED "$((SECONDS - began)) s" ;;
  esac
}

has_passed_earlier() { [ -n "${PRAETOR_PROOF:-}" ] && [ -e "$logs/$1.passed" ]; }

# stage NAME COMMAND...
stage() {
  if has_passed_earlier "$1"; then
    note "$1" passed earlier
    return
  fi
  prepare "$@"
  if [ -n "${PRAETOR_PROOF:-}" ] && [ "$(outcome_of "$1")" = passed ]; then touch "$logs/$1.passed"; fi
}

# stage_in_lane NAME COMMAND...: a stage that mostly waits, and has namespaces of its own. It runs beside others of its kind.
# Its output is printed when it ends. Any other stage waits until the lanes are empty.
stage_in_lane() {
  # Two stages of one name would share their log and their outcome.
  if [[ " ${in_lanes[*]} " == *" $1 "* || -n $(outcome_of "$1") ]]; then
    echo "A stage is named twice: $1" >&2
    wait
    exit 2
  fi
  while [ "$(jobs -rp | wc -l)" -ge $LANES ]; do sleep 0.2; done
  run_lane "$@" &
  in_lanes+=("$1")
}

run_lane() {
  # A job in the background ignores these signals, and so would the agents that it starts.
  trap 'exit 130' INT QUIT
  # It cannot wait for the other lanes, and would take them for dead.
  in_lanes=()
  printf '%s\n' "$(stage "$@")"
}

# A lane that has died has left no outcome. Its exit code cannot tell that: bash forgets it when the id of its process is used again.
await_lanes() {
  local name
  # Without lanes, the jobs in the background are the script's own, and shall go on.
  [ ${#in_lanes[@]} -gt 0 ] || return 0
  wait
  for name in "${in_lanes[@]}"; do
    [ -z "$(outcome_of "$name")" ] || continue
    echo "FAILED: its lane has died" >>"$logs/$name.log"
    note "$name" FAILED "its lane has died"
  done
  in_lanes=()
}

has_failures() { cut -f 2 "$outcomes" | grep -vxE 'passed|NO VERDICT' >/dev/null; }

# Logs are long, so the end repeats the lines that tell the fault, or else the last ones.
show_fault() {
  local lines
  lines=$(grep -aE -A3 -m5 --no-group-separator "$FAULT_LINE" "$1") || lines=$(tail -n 8 "$1")
  printf '\n== from %s\n' "$1"
  cut -c1-240 <<<"$lines"
}

# Prints the outcomes, then the faults. Exits with 1 after a failure, and else with 75 if a stage has no verdict.
# The faults come last, because a system of CI may keep only the last lines.
end_stages() {
  local name outcome detail status=0
  await_lanes
  printf '\n== outcomes, after %d s; the logs are in %s\n' $SECONDS "$logs"
  while IFS=$'\t' read -r name outcome detail; do
    printf '%-10s  %s (%s)\n' "$outcome" "$name" "$detail"
  done <"$outcomes"
  while IFS=$'\t' read -r name outcome detail; do
    if [[ $outcome == FAILED || $outcome == "NO VERDICT" ]]; then show_fault "$logs/$name.log"; fi
  done <"$outcomes"
  if grep -qF "NO VERDICT" "$outcomes"; then status=$NO_VERDICT; fi
  if has_failures; then status=1; fi
  rm "$outcomes"
  [ "$status" = 0 ] || exit "$status"
}

# For a preparation without which no stage can run.
end_if_failed() {
  if has_failures; then end_stages; fi
}
