#!/bin/sh
# Starts PostgreSQL as the primary, or with the argument `replica` as a copy that follows it.
set -eu
export PGDATA=/tmp/data PGPASSWORD=right
rm -rf "$PGDATA"
if [ "${1:-}" = replica ]; then
  until pg_basebackup -h primary -U postgres -D "$PGDATA" --write-recovery-conf --checkpoint=fast --no-sync; do sleep 1; done
else
  echo "$PGPASSWORD" >/tmp/password
  initdb -U postgres --pwfile=/tmp/password --auth=trust --no-sync
  # As in the official image: initdb's lines trust loopback, and all other callers need the password.
  printf 'host %s all all scram-sha-256\n' all replication >>"$PGDATA/pg_hba.conf"
fi
exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp -c fsync=off -c jit=off -c shared_buffers=16MB
