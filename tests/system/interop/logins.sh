#!/usr/bin/env bash
# Tests SASL password authentication over TLS with Kafka's clients and tools: each mechanism with a correct, a wrong and
# a former password, and re-authentication.
#   tests/system/interop/logins.sh BROKER [KAFKA]
# BROKER is the executable; KAFKA (or RAFTLOG_KAFKA) a folder with Kafka's jars in libs/.
set -u
broker=${1:?usage: logins.sh BROKER [KAFKA]}
kafka=${2:-}
. "$(dirname "$0")/attempts.sh"
needs openssl
require "the certificate is made" make_certificate
printf 'first-secret\n' >"$work/password"
cat >"$work/broker.yaml" <<Y
listeners:
  - name: lasting
    address: 127.0.0.1
    port: 0
    security: saslTls
    tls: { certificate: $work/ca.crt, key: $work/broker.key }
    sasl: { mechanisms: [PLAIN, SCRAM-SHA-256, SCRAM-SHA-512] }
  - name: brief
    address: 127.0.0.1
    port: 0
    security: saslTls
    tls: { certificate: $work/ca.crt, key: $work/broker.key }
    sasl: { sessionLifetime: 2s }
  - name: clear
    address: 127.0.0.1
    port: 0
    security: saslPlaintext
security:
  administrator: { name: admin, passwordFile: $work/password }
Y
require "the broker starts" start_broker --config "$work/broker.yaml" --set logging.level=debug
bootstrap=$servers brief=${listeners[1]} clear=${listeners[2]}
mechanisms=(PLAIN SCRAM-SHA-256 SCRAM-SHA-512)

users() { tool kafka.admin.ConfigCommand --bootstrap-server "$clear" --command-config "$work/admin.properties" --entity-type users "$@"; }

gives_a_user_both_mechanisms() {
  users --alter --entity-name alice --add-config 'SCRAM-SHA-256=[iterations=8192,password=former-secret],SCRAM-SHA-512=[password=former-secret]' || return 1
  expect "SCRAM-SHA-512=iterations=4096" users --describe --entity-name alice || return 1
  expect "alice.*SCRAM-SHA-256=iterations=8192" users --describe
}

user=admin password=first-secret refused=(wrong)
if has_kafka; then
  printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-512 \
    'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="first-secret";' >"$work/admin.properties"
  check "kafka-configs: gives a user both mechanisms, and shows them" gives_a_user_both_mechanisms
  check "kafka-configs: changes the user's password" \
    users --alter --entity-name alice --add-config 'SCRAM-SHA-256=[password=alice-secret],SCRAM-SHA-512=[password=alice-secret]'
  user=alice password=alice-secret refused+=(former)
else
  skip "users by kafka-configs, and their former passwords" "$no_kafka"
fi

as() { # MECHANISM USER PASSWORD ARGS... : runs kcat authenticated as USER
  timeout 60 kcat -b "$bootstrap" -X security.protocol=SASL_SSL -X ssl.ca.location="$work/ca.crt" \
    -X sasl.mechanisms="$1" -X sasl.username="$2" -X sasl.password="$3" "${@:4}"
}

kcat_exchanges() { # MECHANISM
  echo "hello by $1" | as "$1" $user $password -P -t "logins-$1" -p 0 -X acks=all || return 1
  [ "$(as "$1" $user $password -C -t "logins-$1" -p 0 -o beginning -c 1 -q)" = "hello by $1" ]
}

kcat_is_refused() { # MECHANISM USER PASSWORD : a producer fails at once; a metadata listing would time out
  ! echo hello | as "$@" -P -t logins >"$work/refused" 2>&1 || return 1
  expect "Authentication failed" cat "$work/refused"
}

kcat_without_a_login_is_refused() { ! timeout 20 kcat -b "$clear" -L -m 3; }

# kcat runs first: its attempts are sequential, and after ten failures the broker delays each authentication.
if has kcat; then
  for mechanism in "${mechanisms[@]}"; do
    check "kcat: exchanges records after a login by $mechanism" kcat_exchanges "$mechanism"
    for kind in "${refused[@]}"; do
      check "kcat: is refused with a $kind password ($mechanism)" kcat_is_refused "$mechanism" $user "$kind-secret"
    done
    check "kcat: gets the same error for an unknown user ($mechanism)" kcat_is_refused "$mechanism" unknown $password
  done
  check "kcat: gets nothing without a login" kcat_without_a_login_is_refused
else
  missing_tool "logins of kcat, also as a user who was removed" "kcat is not installed"
fi

refusal_of() { # CLIENT
  case $1 in
    kafka-python) echo 'Connection(Reset)?Error in _try_authenticate_(plain|scram)' ;;
    kafkajs) echo 'KafkaJSSASLAuthenticationError: .*Authentication failed' ;;
    Confluent.Kafka) echo 'Local_Authentication: .*Authentication failed' ;;
    Java) echo '.*\.SaslAuthenticationException: Authentication failed' ;;
  esac
}

# The broker logs a client's address and port, which identify the connection. A third authentication on it proves that
# the second one extended the session.
logs_in_thrice() { # NAME
  grep -oE "127\.0\.0\.1:[0-9]+ \(client.id '$1'[^)]*\) as User:" "$work/broker.log" | cut -d ' ' -f 1 | sort | uniq -c |
    awk '$1 >= 3 { found = 1 } END { exit !found }' || { grep -F "'$1'" "$work/broker.log"; return 1; }
}

find_clients
staying=()
for client in "${clients[@]}"; do
  for mechanism in "${mechanisms[@]}"; do
    attempt "$client" "writes after a login by $mechanism" written "$bootstrap" "$mechanism" $user $password
    for kind in "${refused[@]}"; do
      attempt "$client" "is refused with a $kind password ($mechanism)" "$(refusal_of "$client")" "$bootstrap" "$mechanism" $user "$kind-secret"
    done
  done
  [ "$client" != kafka-python ] || continue # 2.0.2 cannot re-authenticate
  attempt "$client" "keeps writing while its logins run out" written "$brief" SCRAM-SHA-256 $user $password "$work/stay"
  staying+=("$name")
done
touch "$work/stay"
start_attempts
for name in "${staying[@]}"; do check "${name%-*}: repeats its login on the same connection" soon logs_in_thrice "$name"; done
rm "$work/stay"
judge_attempts

removes_a_user() {
  users --alter --entity-name alice --delete-config SCRAM-SHA-256,SCRAM-SHA-512 && kcat_is_refused SCRAM-SHA-512 alice alice-secret
}

if has_kafka && has kcat; then check "kafka-configs: removes a user, who can then no longer authenticate" removes_a_user; fi

shows_no_secret() { ! grep -E '(first|alice|former|wrong)-secret' "$work/broker.log"; }
check "no password is in the broker's log" shows_no_secret
finish
