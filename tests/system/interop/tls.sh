#!/usr/bin/env bash
# Runs docs/operating/security/tls.md verbatim: creates the certificates, starts a broker with them, and produces and
# consumes with kcat (librdkafka) using a client certificate.
#   tests/system/interop/tls.sh BROKER
# Only the host and port differ from the page.
set -u
broker=$(realpath "${1:?usage: tls.sh BROKER}")
. "$(dirname "$0")/../lib.sh"
needs kcat openssl
cd "$work" || exit 1
servers=""

page_block() { # LANGUAGE NUMBER
  block "$1" "$repository/docs/operating/security/tls.md" "$2" |
    sed -e 's/DNS:node1.example/IP:127.0.0.1/' -e "s/node1.example:9092/$servers/g" -e 's/0\.0\.0\.0/127.0.0.1/' -e 's/port: 9092/port: 0/' -e '/advertised:/d'
}

says_hello() {
  page_block sh 2 >connect.sh
  [ "$(timeout 60 bash -e connect.sh)" = hello ]
}

is_refused() { # WHY ARGUMENT...
  local why=$1
  shift
  ! timeout 20 kcat -b "$servers" "$@" -L -m 5 && grep -q "$why" broker.log
}

page_block sh 1 >certificates.sh
check "certificates are made" bash -e certificates.sh
page_block yaml 1 >broker.yaml
require "the broker starts" start_broker --config broker.yaml
check "kcat produces and consumes over TLS with its certificate" says_hello
check "kcat is refused without a certificate" is_refused "The client sent no certificate" -X security.protocol=ssl -X ssl.ca.location=ca.crt
check "kcat is refused without TLS" is_refused "set the client's security.protocol to SSL" -X security.protocol=plaintext
finish
