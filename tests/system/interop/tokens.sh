#!/usr/bin/env bash
# Tests SASL/OAUTHBEARER over TLS: Kafka's clients get tokens from a local issuer, and the broker validates them against
# the issuer's keys.
#   tests/system/interop/tokens.sh BROKER [KAFKA]
# BROKER is the executable; KAFKA (or RAFTLOG_KAFKA) a folder with Kafka's jars in libs/.
set -u
broker=${1:?usage: tokens.sh BROKER [KAFKA]}
kafka=${2:-}
. "$(dirname "$0")/attempts.sh"
needs openssl
require "the certificate is made" make_certificate
launch issuer /usr/bin/python3 "$interop/issuer.py" "$work"
require "the issuer starts" await issuer test -f "$work/address"
issuer=$(<"$work/address")
require "the broker starts" start_broker --set listeners.0.security=saslTls \
  --set listeners.0.address=127.0.0.1 --set listeners.0.tls.certificate="$work/ca.crt" --set listeners.0.tls.key="$work/broker.key" \
  --set listeners.0.sasl.mechanisms=OAUTHBEARER --set listeners.0.sasl.oauth.issuer=https://issuer.test \
  --set listeners.0.sasl.oauth.audience=raftlog --set listeners.0.sasl.oauth.jwksUrl="$issuer/keys"
bootstrap=$servers

refusal_of() { # CLIENT
  case $1 in
    kafka-python) echo AuthenticationFailedError ;;
    kafkajs) echo 'KafkaJS[A-Za-z]*Error: SASL Authentication failed' ;;
    Confluent.Kafka) echo 'Local_Authentication: .*"status":"invalid_token"' ;;
    Java) echo '.*\.SaslAuthenticationException: .*"status":"invalid_token"' ;;
  esac
}

find_clients
for client in "${clients[@]}"; do
  attempt "$client" "writes after a login with a token of the issuer" written "$bootstrap" OAUTHBEARER billing "$issuer/token/nothing"
  for flaw in expired issuer audience key unsigned; do
    [ "$client $flaw" != "Java unsigned" ] || continue # the Java client does not send unsigned tokens
    attempt "$client" "a token is refused that is wrong in this: $flaw" "$(refusal_of "$client")" "$bootstrap" OAUTHBEARER "$flaw" "$issuer/token/$flaw"
  done
done
start_attempts
judge_attempts

an_unsigned_token_is_refused() {
  ! echo hello | timeout 60 kcat -b "$bootstrap" -X security.protocol=SASL_SSL -X ssl.ca.location="$work/ca.crt" -X sasl.mechanisms=OAUTHBEARER \
    -X enable.sasl.oauthbearer.unsecure.jwt=true -X sasl.oauthbearer.config='principal=admin scope=all' -P -t logins >"$work/refused" 2>&1 || return 1
  expect invalid_token cat "$work/refused"
}

if has kcat; then
  check "kcat: an unsigned token is refused" an_unsigned_token_is_refused
  skip "kcat with a good and an expired token" "Debian's is built without OIDC, and has no other way to take a signed token"
else
  missing_tool "tokens of kcat" "kcat is not installed"
fi

shows_no_token() { ! grep -E 'eyJ[A-Za-z0-9_-]{10}' "$work/broker.log"; }
check "no token is in the broker's log" shows_no_token
finish
