#!/usr/bin/env bash
# Types api/Guides/alerts.md: a dead service reaches a webhook through Debian's Prometheus and Alertmanager.
here=$(realpath "$(dirname "$0")")
api=$here/../../api
# shellcheck source=SCRIPTDIR/../Neighbours/common.sh
source "$here/../Neighbours/common.sh"
# shellcheck source=SCRIPTDIR/../Neighbours/reader.sh
source "$here/../Neighbours/reader.sh"

is_read() { [[ $1 == 'curl '* || $1 == 'cat told'* || $1 == 'praetor catalog '* ]]; }

# The rules lie where the packages put them, in this script's namespace only.
mkdir -p share/praetor
cp -r "$api/Packaging/Monitoring" share/praetor/monitoring
mount -t overlay overlay -o "lowerdir=$PWD/share:/usr/share" /usr/share
PATH=$(dirname "$PRAETOR_BINARY"):$PATH

patience=120 follow alerts A Prometheus, Let
