#!/usr/bin/env bash
# Runs the interop suites over TLS with SCRAM and ACLs. Each client is a separate user with only the ACLs it needs.
#   tests/system/interop/secure.sh BROKER KAFKA [RECORDS]
# BROKER is the executable; KAFKA is a directory with Kafka's jars in libs/. Kafka's tools create the users.
# The solution has to be built (`dotnet build -c Release`).
set -u
broker=${1:?usage: secure.sh BROKER KAFKA [RECORDS]}
kafka=${2:-}
records=${3:-1000}
. "$(dirname "$0")/kafka.sh"
needs_kafka
needs openssl
require "the certificate is made" make_certificate

login() { # NAME : writes a user's client credentials; the password is the name plus a suffix
  mkdir -p "$work/$1"
  cp "$work/ca.crt" "$work/$1/ca.crt"
  printf %s "$1" >"$work/$1/name"
  printf %s "$1-secret" >"$work/$1/password"
  printf '%s\n' security.protocol=SASL_SSL ssl.truststore.type=PEM ssl.truststore.location="$work/ca.crt" sasl.mechanism=SCRAM-SHA-512 \
    "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"$1\" password=\"$1-secret\";" >"$work/$1/client.properties"
  printf '%s\n' security.protocol=SASL_SSL ssl.ca.location="$work/ca.crt" sasl.mechanisms=SCRAM-SHA-512 sasl.username="$1" sasl.password="$1-secret" >"$work/$1/kcat.conf"
}

login admin
require "the broker starts" start_broker --set logging.level=warn --set listeners.0.security=saslTls \
  --set listeners.0.tls.certificate="$work/ca.crt" --set listeners.0.tls.key="$work/broker.key" --set security.authorizer=acl \
  --set security.administrator.name=admin --set security.administrator.passwordFile="$work/admin/password"
bootstrap=$servers

as() { # USER COMMAND...
  local user=$1
  shift
  RAFTLOG_LOGIN=$work/$user KCAT_CONFIG=$work/$user/kcat.conf "$@"
}

add_user() { # USER
  login "$1"
  as admin tool kafka.admin.ConfigCommand --bootstrap-server "$bootstrap" --entity-type users --alter --entity-name "$1" --add-config "SCRAM-SHA-512=[password=$1-secret]"
}

allow() { # USER ARGUMENT... : adds an ACL with kafka-acls
  local user=$1
  shift
  as admin tool org.apache.kafka.tools.AclCommand --bootstrap-server "$bootstrap" --add --force --allow-principal "User:$user" "$@"
}

allow_what_the_suites_need() {
  local user
  for user in kcat python kafkajs exchange tools; do add_user "$user" || return 1; done
  allow kcat --topic kcat- --group kcat- --resource-pattern-type prefixed --operation Read || return 1
  allow kcat --topic kcat- --resource-pattern-type prefixed --operation Write --operation Create || return 1
  for user in python kafkajs tools; do
    allow "$user" --topic "$user-" --resource-pattern-type prefixed --operation Read --operation Write --operation Create --operation Delete \
      --operation Alter --operation AlterConfigs || return 1
    allow "$user" --group "$user-" --resource-pattern-type prefixed --operation Read --operation Delete || return 1
  done
  allow kafkajs --transactional-id kafkajs- --resource-pattern-type prefixed --operation Write || return 1
  allow exchange --topic exchange- --resource-pattern-type prefixed --operation Read --operation Write --operation Create || return 1
  allow exchange --group exchange- --resource-pattern-type prefixed --operation Read || return 1
  allow tools --cluster --operation Describe --operation DescribeConfigs --operation AlterConfigs || return 1
  allow tools --topic __consumer_offsets --operation Read || return 1
  allow tools --group console-consumer- --resource-pattern-type prefixed --operation Read
}

check "kafka-configs and kafka-acls: each client gets a user with what its suite needs" allow_what_the_suites_need
as kcat include kcat bash "$interop/kcat.sh" "$bootstrap" "$records"
as python include kafka-python /usr/bin/python3 "$interop/kafka_python.py" "$bootstrap" "$records"
as kafkajs kafkajs_suite "$bootstrap" "$records"
RAFTLOG_KAFKA=$kafka as exchange include exchange exchange "$bootstrap"
as tools include kafka-tools bash "$interop/kafka_tools.sh" "$bootstrap" "$kafka"
finish
