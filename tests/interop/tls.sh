#!/usr/bin/env bash
# Runs docs/operating/security/tls.md verbatim: creates the certificates, starts a broker with them, and produces and
# consumes with kcat (librdkafka) using a client certificate.
#   tests/interop/tls.sh BROKER
# Only the host and port differ from the page.
set -u
broker=$(realpath "${1:?usage: tls.sh BROKER}")
here=$(cd "$(dirname "$0")" && pwd)
. "$here/lib.sh"
if ! command -v kcat >/dev/null || ! command -v openssl >/dev/null; then
  skip "kcat over TLS" "kcat or openssl is not installed"
  finish
  exit
fi
work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || { kill "$pid" 2>/dev/null; wait "$pid" 2>/dev/null; }; rm -rf "$work"' EXIT
cd "$work" || exit 1
port=

block() { # LANGUAGE NUMBER : prints a code block from the page
  awk -v start="\`\`\`$1" -v wanted="$2" '$0 == "```" { on = 0 } on { print } $0 == start { on = ++n == wanted }' "$here/../../docs/operating/security/tls.md" |
    sed -e 's/DNS:node1.example/IP:127.0.0.1/' -e "s/node1.example:9092/127.0.0.1:$port/g" -e 's/0\.0\.0\.0/127.0.0.1/' -e 's/port: 9092/port: 0/' -e '/advertised:/d'
}

start_broker() {
  block yaml 1 >broker.yaml
  "$broker" --config broker.yaml --set node.dataDir="$work/data" --set admin.port=0 >out 2>err &
  pid=$!
  await_broker "$pid" out err
}

says_hello() {
  block sh 2 >connect.sh
  [ "$(timeout 60 bash -e connect.sh)" = hello ]
}

is_refused() { # WHY ARGUMENT...
  local why=$1
  shift
  ! timeout 20 kcat -b "127.0.0.1:$port" "$@" -L -m 5 && grep -q "$why" err
}

block sh 1 >certificates.sh
check "certificates are made" bash -e certificates.sh
if start_broker; then
  check "kcat produces and consumes over TLS with its certificate" says_hello
  check "kcat is refused without a certificate" is_refused "The client sent no certificate" -X security.protocol=ssl -X ssl.ca.location=ca.crt
  check "kcat is refused without TLS" is_refused "set the client's security.protocol to SSL" -X security.protocol=plaintext
else
  failed=$((failed + 1))
fi
finish
