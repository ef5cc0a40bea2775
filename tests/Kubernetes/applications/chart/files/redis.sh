#!/bin/sh
# Starts Redis, or with the argument `sentinel` its Sentinel. The master is the one that the Sentinels name, or else the first pod.
set -eu
domain=store-pods.cache.svc.cluster.local
self=$NAME.$domain
master=$(timeout 5 redis-cli -h store -p 26379 sentinel get-master-addr-by-name main | grep -F "$domain") || master=store-0.$domain
until nslookup -type=a "$master" >/dev/null; do sleep 1; done
cd /tmp

if [ "${1:-}" = sentinel ]; then
  cat >sentinel.conf <<END
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $self
sentinel monitor main $master 6379 2
sentinel auth-pass main right
sentinel down-after-milliseconds main 5000
sentinel failover-timeout main 10000
END
  exec redis-server sentinel.conf --sentinel
fi

set -- --requirepass right --masterauth right --replica-announce-ip "$self" --repl-diskless-sync-delay 0 --enable-debug-command local
[ "$master" = "$self" ] || set -- "$@" --replicaof "$master" 6379
exec redis-server "$@"
