# shellcheck shell=bash
# A reader who types the commands of a guide. The script has checks.sh, and defines is_read COMMAND.
: "${api:?the folder api}"

# The Nth command of a page goes to steps/PAGE/SECTION/N, and what it shows to N.shown. A section is called by its first word.
split_page() {
  awk -v page="steps/$1/" '
    /^##? / { section = page ($1 == "#" ? "Symptom" : $2); system("mkdir -p " section) }
    !/^    / { next }
    /^    \$ / { step = sprintf("%s/%02d", section, ++count); printf "" >(step ".shown") }
    /^    [$>] / { print substr($0, 7) >step; next }
    { print substr($0, 5) >(step ".shown") }' "$api/Guides/$1.md"
}

# Without what differs from run to run: ids, times, counts of a snapshot, and which server leads.
comparable() {
  sed -E -e '/^$/d' -e 's/^(Snapshot from).*/\1/' -e 's/[0-9a-f-]{36}|[0-9]{19}|[0-9]{4}-[0-9]{2}-[0-9]{2}/X/' -e 's/ +/ /g' \
    -e 's/(leader|follower) (true|false) .*/\2/' -e 's/(Missing: )(s3 .*), (s2 .*)\./\1\3, \2./' "$1" | sort
}

# A line "..." stands for any others. A command that should fail ends with "# exit code N".
# With `only_codes`, the cluster is not that of the pages, and a command that changes it may print something else.
does_as_shown() {
  local code=0 wanted
  wanted=$(sed -n 's/.*# exit code //p' "$1")
  bash -eo pipefail "$1" >step.out 2>&1 </dev/null || code=$?
  cat step.out
  [ "$code" = "${wanted:-0}" ] || return 1
  [ -z "${only_codes:-}" ] || is_read "$(<"$1")" || return 0
  if grep -qx ' *\.\.\.' "$1.shown"; then
    [ "$(comm -23 <(comparable "$1.shown") <(comparable step.out) | tr -d ' ' | uniq)" = ... ]
  else
    diff <(comparable "$1.shown") <(comparable step.out)
  fi
}

# follow PAGE SECTION...: reads are repeated until their answer is there. Everything else runs once.
follow() {
  local page=$1 section step text
  [ -d "steps/$page" ] || split_page "$page"
  for section in "${@:2}"; do
    for step in "steps/$page/$section"/??; do
      text="\$ $(head -n 1 "$step")"
      # shellcheck source=/dev/null
      if [[ $(<"$step") == 'export '* ]]; then source "$step"
      elif is_read "$(<"$step")"; then check "$text" eventually does_as_shown "$step"
      else check "$text" does_as_shown "$step"
      fi
    done
  done
}
