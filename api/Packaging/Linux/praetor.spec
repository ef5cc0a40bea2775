# release.sh defines praetor_version, glibc, licence, staged (the directory with the files), and scripts (the directory of this file).
%global _rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
%global _binary_payload w6.gzdio
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
# The binary is finished, and may be one for another processor.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

Name: praetor
Version: %{praetor_version}
Release: 1
Summary: Service discovery, keys and a service mesh, in the place of Consul
License: %{licence}
Group: System Environment/Daemons
Packager: The Praetor authors <praetor@maintainers.invalid>
# OpenSSL is loaded at run time, where rpm's search for dependencies does not see it.
AutoReqProv: no
Requires: libc.so.6(GLIBC_%{glibc})(64bit), (libssl.so.3()(64bit) or libssl.so.4()(64bit)), /bin/kill
Requires(pre,posttrans): /usr/sbin/groupadd, /usr/sbin/useradd, /usr/bin/stat
Recommends: ca-certificates
Conflicts: consul, consul-enterprise

%description
Praetor is one program that runs as a server or as a client agent. It has
Consul's HTTP API, DNS, command line and configuration files.

%install
cp -a "%{staged}/." "%{buildroot}"

%pre -f %{scripts}/user.sh
%include %{scripts}/preinst

%post
# No package owns the data, so none removes them.
[ -e /opt/consul ] || install -d -o consul -g consul -m 0750 /opt/consul
# The agent is not restarted: servers that upgrade at the same time would lose their quorum.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
  if systemctl --quiet is-active consul.service; then
    echo "The agent runs the old release until: systemctl restart consul"
  fi
fi

%posttrans -f %{scripts}/user.sh
# rpm removes Consul's package after it has installed this one. That deletes the user, and renames a changed consul.env.
if [ ! -e /etc/consul.d/consul.env ] && [ -e /etc/consul.d/consul.env.rpmsave ]; then
  mv /etc/consul.d/consul.env.rpmsave /etc/consul.d/consul.env
fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable --now consul.service || true
fi

%postun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
fi

%files
/usr/bin/praetor
/usr/bin/consul
/usr/lib/systemd/system/consul.service
/usr/share/bash-completion/completions/*
/usr/share/fish/vendor_completions.d/*
/usr/share/praetor
%doc /usr/share/doc/praetor
%doc /usr/share/man/man1/*
%dir %attr(0750, consul, consul) /etc/consul.d
%config(noreplace) %attr(0640, consul, consul) /etc/consul.d/consul.hcl

%changelog
* %(LC_ALL=C date -u -d "@${SOURCE_DATE_EPOCH:-$(date +%%s)}" '+%%a %%b %%d %%Y') %{packager} - %{version}-%{release}
- See /usr/share/doc/praetor/Manual/changelog.md.
