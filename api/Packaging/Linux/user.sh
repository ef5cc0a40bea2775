# shellcheck shell=sh
# Creates the user consul. Consul's own package deletes that user when it goes, so ids that own the directories and have no name are reused.
ids=$(stat -c '%u %g' /opt/consul /etc/consul.d 2>/dev/null || true)
uid='' gid=''
while read -r owner group; do
  [ -z "$owner" ] || getent passwd "$owner" >/dev/null || uid=${uid:-$owner}
  [ -z "$group" ] || getent group "$group" >/dev/null || gid=${gid:-$group}
done <<END
$ids
END
getent group consul >/dev/null || groupadd --system ${gid:+--gid "$gid"} consul
getent passwd consul >/dev/null ||
  useradd --system ${uid:+--uid "$uid"} --gid consul --home-dir /opt/consul --no-create-home --shell /bin/false consul
