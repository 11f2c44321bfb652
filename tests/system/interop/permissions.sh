#!/usr/bin/env bash
# Tests that kafka-acls adds, lists and removes ACLs, and that changes apply to Kafka's clients immediately.
#   tests/system/interop/permissions.sh BROKER [KAFKA]
# BROKER is the executable; KAFKA (or RAFTLOG_KAFKA) a folder with Kafka's jars in libs/.
set -u
broker=${1:?usage: permissions.sh BROKER [KAFKA]}
kafka=${2:-}
. "$(dirname "$0")/kafka.sh"
needs_kafka
needs kcat

require "the broker starts" start_broker \
  --set listeners.0.security=saslPlaintext --set listeners.0.sasl.mechanisms=SCRAM-SHA-256 \
  --set security.administrator.name=admin --set security.administrator.password=admin-secret --set security.authorizer=acl
bootstrap=$servers
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-256 \
  'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="admin-secret";' >"$work/admin.properties"

acls() { tool org.apache.kafka.tools.AclCommand --bootstrap-server "$bootstrap" --command-config "$work/admin.properties" "$@"; }

user() { # NAME
  expect 'Completed' tool kafka.admin.ConfigCommand --bootstrap-server "$bootstrap" --command-config "$work/admin.properties" \
    --entity-type users --entity-name "$1" --alter --add-config "SCRAM-SHA-256=[password=$1-secret]"
}

as() { # USER ARGS... : runs kcat authenticated as USER
  local user=$1
  shift
  timeout 30 kcat -b "$bootstrap" -X security.protocol=SASL_PLAINTEXT -X sasl.mechanisms=SCRAM-SHA-256 -X sasl.username="$user" -X sasl.password="$user-secret" "$@"
}

writes() { echo "from $1" | as "$1" -P -t "$2" -p 0 -X acks=all -X message.timeout.ms=5000; }

reads() { # USER TOPIC GROUP
  as "$1" -G "$3" -X auto.offset.reset=earliest -e -q "$2" >"$work/read" 2>&1
  grep -q '^from ' "$work/read" || { cat "$work/read"; return 1; }
}

fails_for_want_of_permission() { # COMMAND...
  "$@" >"$work/refused" 2>&1 && { echo "it works"; return 1; }
  grep -qiE 'authorization failed|not authorized' "$work/refused" || { cat "$work/refused"; return 1; }
}

check "kafka-configs: adds a user" user shop
check "kafka-configs: adds another user" user billing
check "kafka-topics: creates a topic" tool org.apache.kafka.tools.TopicCommand --bootstrap-server "$bootstrap" --command-config "$work/admin.properties" --create --topic orders
check "a user without a rule cannot write" fails_for_want_of_permission writes shop orders
check "kafka-acls: adds the rules of a producer" expect 'operation=WRITE, permissionType=ALLOW' acls --add --allow-principal User:shop --producer --topic orders
check "a producer writes" writes shop orders
check "a producer cannot read" fails_for_want_of_permission reads shop orders shop
check "kafka-acls: adds the rules of a consumer, for all topics that begin alike" \
  expect 'patternType=PREFIXED' acls --add --allow-principal User:billing --consumer --topic ord --group bill --resource-pattern-type prefixed
check "a consumer reads" reads billing orders billing-1
check "kafka-acls: lists what applies to a topic" expect 'User:billing.*READ' acls --list --topic orders --resource-pattern-type match
check "kafka-acls: denies a host" expect 'host=127.0.0.1.*DENY' acls --add --deny-principal 'User:*' --deny-host 127.0.0.1 --operation Write --topic '*'
check "what is denied outweighs what is allowed" fails_for_want_of_permission writes shop orders
check "kafka-acls: removes rules" acls --remove --force --deny-principal 'User:*' --deny-host 127.0.0.1 --operation Write --topic '*'
check "what is no longer denied works again" writes shop orders
check "kafka-acls: removes the rules of a producer" acls --remove --force --allow-principal User:shop --producer --topic orders
check "a producer without its rules cannot write" fails_for_want_of_permission writes shop orders
finish
