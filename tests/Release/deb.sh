#!/usr/bin/env bash
# Installs, upgrades and removes the deb with dpkg: in a copy of $PRAETOR_DEBIAN_ROOT, which debootstrap has made, or else in a small root.
here=$(dirname "$(realpath "$0")")
# shellcheck source=job.sh
source "$here/job.sh"
# shellcheck source=package.sh
source "$here/package.sh"
# shellcheck source=../Neighbours/common.sh
source "$here/../Neighbours/common.sh"

dpkg=(dpkg)
if [ -n "${PRAETOR_DEBIAN_ROOT:-}" ]; then
  cp -a "$PRAETOR_DEBIAN_ROOT" root
else
  small_root
  # It has the libraries, but no record of their packages.
  dpkg+=(--force-depends)
fi
mount_root
cp "$(released 'praetor_*_amd64.deb')" root/tmp/praetor.deb

install_older() {
  dpkg-deb --raw-extract root/tmp/praetor.deb older
  sed -i 's/^Version: .*/Version: 0.0.1/' older/DEBIAN/control
  dpkg-deb -Znone --build older root/tmp/older.deb
  in_root "${dpkg[@]}" --install /tmp/older.deb
}
install_package() { in_root "${dpkg[@]}" --install /tmp/praetor.deb </dev/null; }
remove_package() { in_root dpkg --remove praetor; }

# A package named consul. As Consul's own, it deletes the user when it is purged. Its program is sleep, so that it can run.
replaces_consul() {
  consul_files other
  install "$(type -P sleep)" other/usr/bin/consul
  mkdir other/DEBIAN
  printf '%s\n' 'Package: consul' 'Version: 1' 'Architecture: all' 'Maintainer: test' 'Description: test' >other/DEBIAN/control
  printf '%s\n' /etc/consul.d/consul.{hcl,env} >other/DEBIAN/conffiles
  # shellcheck disable=SC2016
  printf '%s\n' '#!/bin/sh' '[ "$1" != purge ] || userdel consul' >other/DEBIAN/postrm
  chmod 755 other/DEBIAN/postrm
  dpkg-deb -Znone --build other root/tmp/consul.deb
  in_root dpkg --install /tmp/consul.deb
  use_consul
  in_root "${dpkg[@]}" --force-confold --install /tmp/praetor.deb >installed.out
  consul_is_replaced
}

consul_returns() {
  in_root dpkg --purge praetor
  rm root/etc/consul.d/consul.env
  in_root dpkg --install /tmp/consul.deb
  test -e root/etc/consul.d/consul.env
}

# As apt does it: Consul's package is removed first.
install_after_removal() {
  in_root dpkg --remove consul
  in_root "${dpkg[@]}" --force-confold --install /tmp/praetor.deb >installed.out
}

keeps_running_consul() {
  local running
  rm root/usr/local/lib/consul
  chroot root /usr/bin/consul 600 &
  running=$!
  eventually test "/proc/$running/exe" -ef root/usr/bin/consul
  install_after_removal
  kill "$running"
  consul_is_kept
}

tells_of_lost_consul() {
  in_root dpkg --purge praetor
  in_root dpkg --install /tmp/consul.deb
  rm root/usr/local/lib/consul
  install_after_removal
  test ! -e root/usr/local/lib/consul
  names_the_variable
}

# It is slow, and only .ci/release installs it.
[ -z "${PRAETOR_DEBIAN_ROOT:-}" ] || check "lintian finds no error" lintian --fail-on error root/tmp/praetor.deb
package_life
check "so is the configuration" cmp changed.hcl root/etc/consul.d/consul.hcl
check "the package is purged" in_root dpkg --purge praetor
check "that takes consul.hcl" test ! -e root/etc/consul.d/consul.hcl
check "and leaves the data" data_are_kept
check "it replaces a package named consul, and keeps its user and configuration" replaces_consul
check "Consul's program is kept" consul_is_kept
check "the old package is purged" in_root "${dpkg[@]}" --purge consul
check "user and configuration are still there" consul_is_replaced
check "the old package can return, with its consul.env" consul_returns
check "after its removal, a running Consul is kept" keeps_running_consul
check "without one, the operator is told" tells_of_lost_consul
