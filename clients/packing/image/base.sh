#!/usr/bin/env bash
# Builds the base layer from this Debian or Ubuntu machine's packages, which the executables were linked against.
#   base.sh TAR NOTICES
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"

# env is the entry point. Health checks and the preStop hook of docs/deploy/kubernetes.yaml need the others.
programs=(/bin/sh /usr/bin/env /bin/sleep /usr/bin/timeout /usr/bin/curl)
# ldd may find none of these: libssl and Kerberos are loaded dynamically, and the programs above do not link libm.
mapfile -t libraries < <(/sbin/ldconfig -p | awk '$1 == "libssl.so.3" || $1 == "libgssapi_krb5.so.2" || $1 == "libm.so.6" { if (!seen[$1]++) print $NF }')
files=$(ldd "${programs[@]}" "${libraries[@]}" | grep -oE '/[^ :]+' | sort -u)

# Image scanners read package versions from status.d.
install -d "$root/var/lib/dpkg/status.d"
for file in $files; do
  install -D "$file" "$root$file"
  real=$(realpath "$file")
  { dpkg-query --search "$real" "${real#/usr}" 2>/dev/null || true; } | sed '/^diversion /d; s/: .*//'
done | sort -u | while read -r package; do
  dpkg-query --status "$package" >"$root/var/lib/dpkg/status.d/${package%:*}"
  notice=/usr/share/doc/${package%:*}/copyright
  [ ! -e "$notice" ] || install -D -m 644 "$notice" "$root$notice"
done

# Include only public CAs, not this machine's local CAs.
install -d "$root"/{etc/ssl/certs,etc/raftlog,usr/local/bin,proc,dev,var/lib/kafka,bitnami}
awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
install -m 644 -t "$root/etc" /etc/os-release
install -m 644 -t "$root/etc/raftlog" "$here/broker.yaml"
install -D -m 644 "$here/../../../LICENSE" "$root/usr/share/doc/raftlog/copyright"
install -m 644 -t "$root/usr/share/doc/raftlog" "$2"
printf '%s\n' root:x:0:0::/:/bin/sh raftlog:x:1000:1000::/var/lib/raftlog:/bin/sh >"$root/etc/passwd"
printf '%s\n' root:x:0: raftlog:x:1000: >"$root/etc/group"
echo "hosts: files dns" >"$root/etc/nsswitch.conf"
install -d -m 1777 "$root/tmp" "$root/var/tmp"
tar=(tar -C "$root" --sort=name --mtime="@${SOURCE_DATE_EPOCH:-0}" --numeric-owner -f "$1")
"${tar[@]}" --owner=0 --group=0 --create .

# A new volume inherits the owner of its mount point. Kafka Compose files mount volumes on the last two paths.
own=(./var/lib/raftlog ./var/lib/kafka/data ./bitnami/kafka)
(cd "$root" && mkdir "${own[@]}")
"${tar[@]}" --owner=1000 --group=1000 --append "${own[@]}"
