# shellcheck shell=bash
# The life of a deb or an rpm in the directory `root`. The script that sources this defines install_older, install_package and
# remove_package.

in_root() { env -i PATH=/usr/sbin:/usr/bin "$(command -v chroot)" root "$@"; }

# Makes a root from this machine's own programs: those that package managers and our scripts call, and the libraries of the binary.
small_root() {
  local name file programs=()
  for name in sh bash getent groupadd useradd userdel install chown stat mv rm tar diff dpkg dpkg-{deb,divert,split,query} ldconfig \
    start-stop-daemon; do
    programs+=("$(PATH=/usr/sbin:/usr/bin:/sbin:/bin type -P "$name")")
  done
  mkdir -p root/{usr/{bin,sbin,lib,lib64},etc,opt,tmp,var/{log,lib/dpkg/{info,updates}}}
  ln -s usr/{bin,sbin,lib,lib64} root/
  for file in "${programs[@]}" /usr/lib/x86_64-linux-gnu/{libm.so.6,libssl.so.3}; do
    echo "$file"
    ldd "$file" 2>/dev/null | grep -o '/[^ ]*' || true
  done | sort -u | while read -r file; do install -D "$file" "root$file"; done
  echo 'root:x:0:0::/:/bin/sh' >root/etc/passwd
  echo 'root:x:0:' >root/etc/group
  echo 'USERGROUPS_ENAB yes' >root/etc/login.defs
  touch root/var/lib/dpkg/status
}

# The mounts end with the script's namespace. There is no /run/systemd, so the package's scripts call no systemctl.
mount_root() {
  local device
  mkdir -p root/proc root/dev
  mount -t proc proc root/proc
  for device in null urandom; do
    [ -e "root/dev/$device" ] || touch "root/dev/$device"
    mount --bind "/dev/$device" "root/dev/$device"
  done
}

unit_says() { sed -n "s/^$1=//p" root/usr/lib/systemd/system/consul.service; }

consul_ids() { in_root getent passwd "$(unit_says User)" | cut -d : -f 3,4; }

# Starts the agent as systemd would.
start_unit() {
  local command
  read -ra command < <(unit_says ExecStart)
  start_agent chroot --userspec="$(consul_ids)" root "${command[@]}"
}

belongs_to_consul() { [ "$(stat -c '%u:%g %a' "root$1")" = "$(consul_ids) $2" ]; }

files_are_in_place() {
  belongs_to_consul /opt/consul 750
  belongs_to_consul /etc/consul.d 750
  belongs_to_consul /etc/consul.d/consul.hcl 640
  test -s root/usr/share/praetor/10-hardening.conf
  test -s root/usr/share/praetor/monitoring/alerts.yml
  jq -e .panels root/usr/share/praetor/monitoring/dashboard.json
}

manual_is_in_place() {
  local page link
  zgrep '^.TH PRAETOR 1 [0-9]' root/usr/share/man/man1/consul.1.gz
  cd root/usr/share/doc/praetor || return
  zgrep '^praetor ([0-9]' changelog.gz
  test -s Guides/install.md
  grep -roP --include='*.md' '\]\(\K[\w./-]+\.(md|png)' . | while IFS=: read -r page link; do ls "${page%/*}/$link"; done
}

# init has replaced this file on many hosts. If the package's own changed, dpkg would stop there to ask which one to keep.
conffile_is_frozen() {
  sha256sum --check <<<'506300e85c407332dd52f21628d88a1eb033d536636a27310ebee74b494c6f2f  root/etc/consul.d/consul.hcl'
}

# Bash runs the program that `complete -C` names, with the line in COMP_LINE.
completes() {
  in_root bash -c '. /usr/share/bash-completion/completions/consul && complete -p consul' | grep -E -- '-C .?/usr/bin/praetor'
  [ "$(COMP_LINE='consul memb' chroot root /usr/bin/praetor)" = members ]
}

# shellcheck disable=SC2154  # start_agent sets agent_pid
runs_as_consul() { [ "$(stat -c %u:%g "/proc/$agent_pid")" = "$(consul_ids)" ] && [ "$(consul_ids)" != 0:0 ]; }

program_is_gone() { [ ! -e root/usr/bin/praetor ] && [ ! -L root/usr/bin/consul ] && [ ! -e root/usr/lib/systemd/system/consul.service ]; }

data_sums() { find root/opt/consul -type f -print0 | sort -z | xargs -0r sha256sum; }

data_are_kept() { [ -s data.sums ] && data_sums | cmp - data.sums; }

# consul_files DIRECTORY: what matters here of the files of Consul's own package.
consul_files() {
  mkdir -p "$1"/{usr/bin,etc/consul.d}
  touch "$1"/etc/consul.d/consul.{hcl,env}
  echo Consul >"$1"/usr/bin/consul
}

# An operator has used Consul's package. Its user has ids that useradd would not choose again.
use_consul() {
  in_root userdel consul
  in_root groupadd --gid 654 consul
  in_root useradd --system --uid 456 --gid consul consul
  in_root chown -R consul:consul /opt/consul /etc/consul.d
  cp changed.hcl root/etc/consul.d/consul.hcl
  echo CONSUL_HTTP_SSL=true >root/etc/consul.d/consul.env
}

consul_is_replaced() {
  [ "$(readlink root/usr/bin/consul)" = praetor ]
  cmp changed.hcl root/etc/consul.d/consul.hcl
  grep -x CONSUL_HTTP_SSL=true root/etc/consul.d/consul.env
  [ "$(consul_ids)" = 456:654 ]
}

names_the_variable() { grep -x '  PRAETOR_MOVE_FROM=/usr/local/lib/consul' installed.out; }

consul_is_kept() {
  cmp other/usr/bin/consul root/usr/local/lib/consul
  [ "$(stat -c '%u %a' root/usr/local/lib/consul)" = '0 755' ]
  names_the_variable
}

package_life() {
  check "an older package installs" install_older
  check "user, directories and monitoring files are in place" files_are_in_place
  check "without a Consul, none is kept" test ! -e root/usr/local/lib/consul
  check "the notices are in place" has_native_notices root/usr/share/praetor/NOTICES.txt
  check "so are man page, changelog, guides and all that they link to" manual_is_in_place
  check "consul.hcl is that of release 0.2.0, byte for byte" conffile_is_frozen
  check "bash completes commands" completes
  server_config >>root/etc/consul.d/consul.hcl
  cp root/etc/consul.d/consul.hcl changed.hcl
  start_unit
  job_before_restart
  check "the agent runs as consul" runs_as_consul

  check "the package upgrades it while the agent runs" install_package
  check "the changed configuration is kept" cmp changed.hcl root/etc/consul.d/consul.hcl
  check "so are the owners" files_are_in_place
  stop_agent
  start_unit
  job_after_restart
  stop_agent

  data_sums >data.sums
  check "the package is removed" remove_package
  check "program and unit are gone" program_is_gone
  check "the data are kept" data_are_kept
}
