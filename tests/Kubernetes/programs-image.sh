#!/usr/bin/env bash
# Builds an OCI archive with the tag 1, which has Debian's PostgreSQL, Redis, nginx, Prometheus, and Python with gRPC.
# Usage: programs-image.sh ARCHIVE. The packages are only unpacked, so none of their services starts.
set -euo pipefail
umask 022
archive=${1:?name the archive}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root

# With an empty list of installed packages, apt fetches all that these depend on.
download() {
  mkdir -p "$work/packages/partial"
  touch "$work/status"
  apt-get install -qq --yes --download-only --no-install-recommends -o "Dir::State::Status=$work/status" -o "Dir::Cache=$work" \
    -o "Dir::Cache::Archives=$work/packages" -o APT::Sandbox::User=root \
    postgresql redis-server nginx prometheus python3-grpcio busybox curl iptables openssl tini >/dev/null
  # These are large, and serve only Debian's scripts and the compiler of PostgreSQL's queries.
  rm -f "$work"/packages/{perl,libperl,libllvm,libz3,locales,libc-l10n}*.deb
}

unpack() {
  local package name
  mkdir -p "$root"/usr/{bin,sbin,lib,lib64} "$root/usr/local/bin"
  for name in bin sbin lib lib64; do ln -s "usr/$name" "$root/$name"; done
  for package in "$work"/packages/*.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$root"; done
  rm -rf "$root"/usr/share/{doc,man,locale} "$root"/usr/lib/postgresql/*/lib/bitcode "$root/usr/bin/promtool"
}

# What the scripts of those packages would do.
set_up_system() {
  local name
  for name in $(chroot "$root" busybox --list); do [ -e "$root/bin/$name" ] || ln -sf busybox "$root/bin/$name"; done
  for name in "$root"/usr/lib/postgresql/*/bin/*; do ln -s "${name#"$root"}" "$root/usr/local/bin"; done
  ln -s xtables-nft-multi "$root/sbin/iptables"
  install -d -m 1777 "$root"/{tmp,var/lib/nginx,var/log/nginx}
  printf '%s\n' root:x:0:0::/root:/bin/sh app:x:1000:1000::/tmp:/bin/sh >"$root/etc/passwd"
  printf '%s\n' root:x:0: app:x:1000: >"$root/etc/group"
  echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
  # Without compiled modules, each start of Python takes seconds.
  PYTHONDONTWRITEBYTECODE='' chroot "$root" python3 -c 'import concurrent.futures.thread, grpc, http.server, ssl, urllib.request'
}

pack() {
  local image=$work/layout:1
  umoci init --layout "$work/layout"
  umoci new --image "$image"
  umoci insert --image "$image" "$root" /
  umoci config --image "$image" --config.user=1000:1000 --config.entrypoint=tini --config.entrypoint=-g --config.entrypoint=-- \
    --config.env=PATH=/usr/local/bin:/usr/sbin:/usr/bin
  umoci gc --layout "$work/layout"
  tar -C "$work/layout" -cf "$archive" oci-layout index.json blobs
}

download
unpack
set_up_system
pack
