#!/usr/bin/env bash
# The layer below the executables, made of this Debian or Ubuntu machine's own packages: those that the executables were linked against.
#   base.sh TAR NOTICES
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"

# env is the entry point. Health checks and the preStop hook of docs/deploy/kubernetes.yaml need the others.
programs=(/bin/sh /usr/bin/env /bin/sleep /usr/bin/timeout /usr/bin/curl)
# .NET loads the first by name, and nothing above needs the second.
libraries=$(/sbin/ldconfig -p | awk '$1 == "libssl.so.3" || $1 == "libm.so.6" { if (!seen[$1]++) print $NF }')
# shellcheck disable=SC2086
files=$(ldd "${programs[@]}" $libraries | grep -oE '/[^ :]+' | sort -u)

# Scanners of images look for the versions of packages in status.d.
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

# Only the public authorities, and none that this machine trusts besides.
install -d "$root"/{etc/ssl/certs,etc/raftlog,usr/local/bin,proc,dev,var/lib/kafka,bitnami}
awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
install -m 644 -t "$root/etc" /etc/os-release
install -m 644 -t "$root/etc/raftlog" "$here/broker.yaml"
install -D -m 644 "$here/../../../LICENSE" "$root/usr/share/doc/raftlog/copyright"
install -m 644 -t "$root/usr/share/doc/raftlog" "$2"
printf '%s\n' root:x:0:0::/:/bin/sh raftlog:x:1000:1000::/var/lib/raftlog:/bin/sh >"$root/etc/passwd"
printf '%s\n' root:x:0: raftlog:x:1000: >"$root/etc/group"
echo "hosts: files dns" >"$root/etc/nsswitch.conf"
install -d -m 1777 "$root/tmp"
tar=(tar -C "$root" --sort=name --mtime="@${SOURCE_DATE_EPOCH:-0}" --numeric-owner -f "$1")
"${tar[@]}" --owner=0 --group=0 --create .

# A new volume belongs to the owner of the folder that it is mounted on. Compose files for Kafka mount theirs on the last two.
own=(./var/lib/raftlog ./var/lib/kafka/data ./bitnami/kafka)
(cd "$root" && mkdir "${own[@]}")
"${tar[@]}" --owner=1000 --group=1000 --append "${own[@]}"
