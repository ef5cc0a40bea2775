#!/usr/bin/env bash
# Makes a release in a folder, with checksums and bills of materials, and uploads nothing (README.md).
set -euo pipefail
umask 022
here=$(dirname "$(realpath "$0")")
top=$(realpath "$here/../..")
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

usage() {
  cat >&2 <<END
${1:+$1
}Usage: $0 [--only x64|arm64] [--x64 BINARY] [--arm64 BINARY] FOLDER [PART...]
  PART           archive, deb, rpm, image, tool or windows; all by default
  --only         makes the Linux parts for one processor
  --x64, --arm64 takes a native binary instead of publishing one
END
  exit 2
}
fail() { echo "$*" >&2; exit 1; }

declare -A binary=()
declare -A deb_name=([x64]=amd64 [arm64]=arm64) rpm_name=([x64]=x86_64 [arm64]=aarch64) elf_name=([x64]=X86-64 [arm64]=AArch64)
declare -A needs=([archive]=tar [deb]=dpkg-deb [rpm]=rpmbuild [image]="umoci jq" [tool]=dotnet [windows]=zip)
processors=(x64 arm64)
while [[ ${1:-} == -* ]]; do
  case $1:${2:-} in
    --only:x64 | --only:arm64) processors=("$2") ;;
    --x64:?* | --arm64:?*) binary[${1#--}]=$(realpath -e "$2") ;;
    -h:* | --help:*) usage ;;
    *) usage "Not understood: $1 ${2:-}" ;;
  esac
  shift 2
done
[ -n "${1:-}" ] || usage
folder=$(realpath -m "$1")
parts=("${@:2}")
[ ${#parts[@]} -gt 0 ] || parts=(archive deb rpm image windows tool)
for part in "${parts[@]}"; do
  [ -n "${needs[$part]:-}" ] || usage "Unknown part: $part"
  for tool in ${needs[$part]}; do command -v "$tool" >/dev/null || fail "The part $part needs $tool."; done
done
for tool in dotnet python3; do command -v "$tool" >/dev/null || fail "The notices need $tool."; done
# A native binary gets the fixes of the runtime only by a new build.
oldest_runtime=${PRAETOR_OLDEST_RUNTIME:-11.0.0}
sdk_runtime=$(dotnet msbuild "$top/api" -getProperty:BundledNETCoreAppPackageVersion)
printf '%s\n' "$oldest_runtime" "$sdk_runtime" | sort -V -C ||
  fail "This SDK has .NET $sdk_runtime, and a release needs $oldest_runtime. Update it, or set PRAETOR_OLDEST_RUNTIME=$sdk_runtime."
for processor in "${!binary[@]}"; do
  [[ " ${processors[*]} " == *" $processor "* ]] || usage "--only leaves out the binary of --$processor."
  [[ $(LC_ALL=C readelf -h "${binary[$processor]}") == *"${elf_name[$processor]}"* ]] ||
    fail "${binary[$processor]} is no program for $processor."
done
# SHA256SUMS covers the whole folder, so it must hold nothing of another release.
mkdir -p "$folder"
[ -z "$(ls -A "$folder")" ] || fail "$folder is not empty. Name a new folder."

version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' "$top/Directory.Build.props")
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$top" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

timed() {
  local began=$SECONDS
  "$@"
  echo "${*#make_}: $((SECONDS - began)) s"
}

build() { dotnet "$1" "$top/api" -c Release -v q --disable-build-servers "${@:2}"; }

make_binary() {
  local cross=() clang
  if [ "$(uname -m)" != "${rpm_name[$1]}" ]; then
    # The SDK would fall back to gcc, which cannot link for another processor, and would fail only after compiling.
    clang=$(command -v clang || command -v clang-14) || fail "The binary for $1 needs clang."
    cross=("-p:CppCompilerAndLinker=$clang" "-p:ObjCopyName=${rpm_name[$1]}-linux-gnu-objcopy")
  fi
  build publish -r "linux-$1" -o "$work/native-$1" "${cross[@]}"
  binary[$1]=$work/native-$1/praetor
}

# The binary needs the newest version of glibc that one of its symbols names.
glibc_of() { readelf -V "${binary[$1]}" | grep -oP 'GLIBC_\K[0-9.]+' | sort -V | tail -n 1; }

# describe PLATFORM OUTPUT [OPTION...]: prints what Notices/notices.py says of linux-x64, linux-arm64, win-x64 or tool.
describe() {
  local runtime=(--runtime "$1")
  [ "$1" != tool ] || runtime=()
  python3 "$here/Notices/notices.py" "$2" "$work/$1/obj/Praetor.Api/project.assets.json" "${runtime[@]}" "${@:3}"
}

# make_notices PLATFORM: writes $work/PLATFORM/NOTICES.txt, and the bill of materials.
make_notices() {
  local options name=${1/win-/windows-}
  case $1 in
    linux-*) options=(-r "$1" -p:_IsPublishing=true) ;;
    win-*) options=(-r "$1" -p:Portable=true -p:SelfContained=true) ;;
    tool) options=(-p:Portable=true) ;;
  esac
  # A restore of its own: the checkout's is that of whatever was built last.
  dotnet restore "$top/api" -v q --disable-build-servers --no-dependencies "-p:ArtifactsPath=$work/$1" "${options[@]}"
  describe "$1" text >"$work/$1/NOTICES.txt"
  describe "$1" bom >"$folder/praetor_${version}_${name/-/_}.cdx.json"
}

# copy_documents PLATFORM DIRECTORY: what accompanies the program in every archive and package.
copy_documents() {
  install -D -m 0644 -t "$2" "$top/LICENSE" "$work/$1/NOTICES.txt"
  install -D -m 0644 -t "$2/monitoring" "$here"/Monitoring/{alerts.yml,dashboard.json}
  cp -r --no-preserve=mode "$here/Helm" "$2/chart"
}

# copy_manual DIRECTORY: the guides, the manual and the specification. A link to another file of the source becomes its text.
copy_manual() {
  mkdir -p "$1"
  cp -r --no-preserve=mode "$top"/api/{Guides,Manual,Reference} "$1/"
  rm -r "$1/Manual/Generator"
  find "$1"/{Guides,Manual,Reference} -name '*.md' -exec perl -0pi -e \
    'my $folder = $ARGV =~ s,[^/]+\z,,r; s{\[([^][]+)\]\((\.\./[^)#]*)[^)]*\)}{-e "$folder$2" ? $& : $1}ge' {} +
}

# fill FILE: prints a file of Linux/ with the version and the date of the release.
fill() {
  local date=(env LC_ALL=C date -u -d "@$SOURCE_DATE_EPOCH")
  sed "s/@VERSION@/$version/; s/@DAY@/$("${date[@]}" +%F)/; s/@TIME@/$("${date[@]}" -R)/" "$here/Linux/$1"
}

# lay_out PROCESSOR ROOT: the files of a deb or an rpm.
lay_out() {
  local name
  install -D -m 0755 "${binary[$1]}" "$2/usr/bin/praetor"
  ln -s praetor "$2/usr/bin/consul"
  install -D -m 0644 -t "$2/usr/lib/systemd/system" "$here/consul.service"
  install -d -m 0750 "$2/etc/consul.d"
  install -m 0640 "$here/consul.d/consul.hcl" "$2/etc/consul.d/"
  for name in praetor consul; do
    install -D -m 0644 "$here/Linux/completion.bash" "$2/usr/share/bash-completion/completions/$name"
    install -D -m 0644 "$here/Linux/completion.fish" "$2/usr/share/fish/vendor_completions.d/$name.fish"
  done
  install -D -m 0644 -t "$2/usr/share/praetor/consul.d" "$here"/consul.d/*.example
  install -m 0644 "$here/10-hardening.conf" "$2/usr/share/praetor/"
  copy_documents "linux-$1" "$2/usr/share/praetor"
  copy_manual "$2/usr/share/doc/praetor"
  fill changelog | gzip -9n >"$2/usr/share/doc/praetor/changelog.gz"
  mkdir -p "$2/usr/share/man/man1"
  fill praetor.1 | gzip -9n >"$2/usr/share/man/man1/praetor.1.gz"
  ln -s praetor.1.gz "$2/usr/share/man/man1/consul.1.gz"
}

make_archive() {
  local root=$work/archive-$1/praetor
  install -D -m 0755 "${binary[$1]}" "$root/praetor"
  ln -s praetor "$root/consul"
  install -m 0644 "$here"/{consul.service,10-hardening.conf} "$root/"
  fill praetor.1 >"$root/praetor.1"
  copy_manual "$root/doc"
  install -D -m 0644 -t "$root/consul.d" "$here"/consul.d/*
  copy_documents "linux-$1" "$root"
  tar -C "$root/.." --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" \
    -czf "$folder/praetor_${version}_linux_$1.tar.gz" praetor
}

make_deb() {
  local root=$work/deb-$1 size
  lay_out "$1" "$root"
  install -D -m 0644 "$work/linux-$1/NOTICES.txt" "$root/usr/share/doc/praetor/copyright"
  install -D -m 0644 "$here/Linux/lintian-overrides" "$root/usr/share/lintian/overrides/praetor"
  size=$(du -sk --apparent-size "$root" | cut -f 1)
  install -D -m 0755 -t "$root/DEBIAN" "$here"/Linux/{preinst,postinst,prerm,postrm}
  sed -i "/inserts user.sh here/r $here/Linux/user.sh" "$root/DEBIAN/postinst"
  echo /etc/consul.d/consul.hcl >"$root/DEBIAN/conffiles"
  fill control | sed "s/@ARCHITECTURE@/${deb_name[$1]}/; s/@GLIBC@/$(glibc_of "$1")/; s/@SIZE@/$size/" >"$root/DEBIAN/control"
  (cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$folder/praetor_${version}_${deb_name[$1]}.deb" >/dev/null
}

make_rpm() {
  local root=$work/rpm-$1 licence
  lay_out "$1" "$root"
  licence=$(describe "linux-$1" licence)
  rpmbuild --quiet -bb --target "${rpm_name[$1]}-linux" --define "_topdir $work/rpmbuild" --define "_dbpath $work/rpmbuild/db" \
    --define "_rpmdir $folder" --define "staged $root" --define "praetor_version $version" --define "glibc $(glibc_of "$1")" \
    --define "scripts $here/Linux" --define "licence $licence" "$here/Linux/praetor.spec" >/dev/null
}

make_image() {
  local name=$folder/praetor_${version}_linux_$1.oci
  bash "$here/Image/build" "${binary[$1]}" "$work/linux-$1/NOTICES.txt" "$1" "$version" "$name.tar"
  describe "linux-$1" bom --image "$name.tar" >"$name.cdx.json"
  install -m 0644 "$here/Image/compose.yaml" "$folder/"
}

make_tool() {
  make_notices tool
  build pack -p:Portable=true "-p:Notices=$work/tool/NOTICES.txt" -o "$folder"
}

make_windows() {
  local root=$work/windows/praetor
  make_notices win-x64
  build publish -p:Portable=true -r win-x64 --self-contained -o "$root"
  # The launcher finds praetor.dll under any name of its own.
  cp "$root/praetor.exe" "$root/consul.exe"
  rm "$root"/*.pdb
  copy_documents win-x64 "$root"
  copy_manual "$root/doc"
  (cd "$root/.." && zip -qrX "$folder/praetor_${version}_windows_x64.zip" praetor)
}

for part in "${parts[@]}"; do
  if [[ $part == tool || $part == windows ]]; then
    timed "make_$part"
    continue
  fi
  for processor in "${processors[@]}"; do
    [ -n "${binary[$processor]:-}" ] || timed make_binary "$processor"
    [ -d "$work/linux-$processor" ] || timed make_notices "linux-$processor"
    timed "make_$part" "$processor"
  done
done

cd "$folder"
sha256sum -- * >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" .
du -h -- *
