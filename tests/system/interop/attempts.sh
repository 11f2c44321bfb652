# Sourced instead of kafka.sh by the authentication suites. Keeps a table of authentication attempts, which each client
# program runs concurrently.
#
# A client program takes the CA certificate as its argument, and reads one attempt per line from stdin:
#   NAME BOOTSTRAP MECHANISM USER SECRET [FILE]
# NAME is the client.id. SECRET is a password or, for OAUTHBEARER, the token endpoint. The client authenticates over TLS
# and produces a record to the topic `logins`, repeatedly while FILE exists. Then it prints `NAME: written`, or `NAME: `
# and the error.
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/kafka.sh"
clients=() claims=() outcomes=()

find_clients() {
  confluent=$(compgen -G "$repository/tests/system/RaftLog.Exchange/bin/Release/*/RaftLog.Exchange" | tail -1)
  if /usr/bin/python3 -c 'import kafka' 2>/dev/null; then clients+=(kafka-python); else missing_tool kafka-python "the module is not installed"; fi
  if has_kafkajs; then clients+=(kafkajs); else missing_tool kafkajs "$no_kafkajs"; fi
  if [ -n "$confluent" ]; then clients+=(Confluent.Kafka); else missing_tool Confluent.Kafka "not built (dotnet build -c Release tests/system/RaftLog.Exchange)"; fi
  if has_kafka && has javac; then clients+=(Java); else skip Java "no folder with Kafka's libs/ was given, or a JDK is missing"; fi
}

become_client() { # CLIENT
  exec <"$work/$1.attempts"
  case $1 in
    kafka-python) exec /usr/bin/python3 "$interop/logins.py" "$work/ca.crt" ;;
    kafkajs) exec node "$interop/kafkajs/logins.js" "$work/ca.crt" ;;
    Confluent.Kafka) exec "$confluent" logins "$work/ca.crt" ;;
    Java) classes=-Xshare:auto become_tool "$interop/Logins.java" "$work/ca.crt" ;;
  esac
}

attempt() { # CLIENT CLAIM OUTCOME BOOTSTRAP MECHANISM USER SECRET [FILE] : OUTCOME is a pattern; sets $name
  name=$1-${#claims[@]}
  claims+=("$1: $2")
  outcomes+=("^$name: $3")
  echo "$name ${*:4}" >>"$work/$1.attempts"
}

start_attempts() {
  local client
  for client in "${clients[@]}"; do launch "$client" become_client "$client"; done
}

judge_attempts() {
  local client n
  for client in "${clients[@]}"; do wait "${pids[$client]}"; done
  for n in "${!claims[@]}"; do check "${claims[n]}" expect "${outcomes[n]}" cat "$work/${claims[n]%%:*}.log"; done
}
