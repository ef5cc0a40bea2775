#!/usr/bin/env bash
# Installs, upgrades and removes the rpm with Debian's rpm, in a small root. No rpm provides the dependencies there, so they are only read.
here=$(dirname "$(realpath "$0")")
# shellcheck source=job.sh
source "$here/job.sh"
# shellcheck source=package.sh
source "$here/package.sh"
# shellcheck source=../Neighbours/common.sh
source "$here/../Neighbours/common.sh"

package=$(released 'praetor-*.x86_64.rpm')
linux=$here/../../api/Packaging/Linux
small_root
mount_root

rpm_in_root() { rpm --root "$PWD/root" --noplugins --nodeps "$@"; }

# The same files, by the same spec, as an older version.
build_older() {
  rpmbuild -bb --define "_topdir $PWD/rpmbuild" --define "_rpmdir $PWD" --define "staged $PWD/older" \
    --define "praetor_version 0.0.1" --define "glibc 2.34" --define "licence MIT" --define "scripts $linux" "$1"
}
install_older() {
  mkdir older
  rpm2cpio "$package" | cpio --extract --make-directories --directory older
  build_older "$linux/praetor.spec"
  rpm_in_root --install praetor-0.0.1-1.x86_64.rpm
}
install_package() { rpm_in_root --upgrade "$package"; }
remove_package() { rpm_in_root --erase praetor; }

# A package named consul. As Consul's own, it deletes the user when it is removed.
install_consul() {
  consul_files other
  # shellcheck disable=SC2016
  printf '%s\n' 'Name: consul' 'Version: 1' 'Release: 1' 'Summary: test' 'License: none' 'BuildArch: noarch' %description %install \
    "cp -a $PWD/other/. %{buildroot}" %postun '[ "$1" != 0 ] || userdel consul' %files /usr/bin/consul \
    '%config(noreplace) /etc/consul.d/consul.*' >consul.spec
  rpmbuild -bb --define "_topdir $PWD/rpmbuild" --define "_rpmdir $PWD" consul.spec
  rpm_in_root --install noarch/consul-1-1.noarch.rpm
  use_consul
}

# dnf --allowerasing installs and erases in one transaction. rpm's command line does that for a package that is obsoleted.
replaces_consul() {
  install_consul
  sed 's/^Conflicts:/Obsoletes:/' "$linux/praetor.spec" >erasing.spec
  build_older erasing.spec
  rpm_in_root --upgrade praetor-0.0.1-1.x86_64.rpm >installed.out
  consul_is_replaced
}

# lists OPTION PATTERN: true if a line of that part of the package's header matches.
lists() { rpm --query --package "$1" "$package" | grep -E "$2"; }

check "its digests are right" rpm --checksig "$package"
check "it names the licences of what is inside" lists --info '^License *: Apache-2.0 AND BSD-3-Clause AND .*MIT'
check "it requires OpenSSL" lists --requires '^\(?libssl\.so\.3\(\)\(64bit\)'
check "it requires glibc" lists --requires '^libc\.so\.6\(GLIBC_2\.[0-9]+\)\(64bit\)$'
check "it conflicts with Consul's package" lists --conflicts '^consul$'
check "its scripts stop the unit at a removal" lists --scripts 'systemctl disable --now consul.service'
package_life
check "the changed configuration is saved" cmp changed.hcl root/etc/consul.d/consul.hcl.rpmsave
check "it replaces a package named consul, and keeps its user and configuration" replaces_consul
check "Consul's program is kept" consul_is_kept
