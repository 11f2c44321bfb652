# Sourced by the authentication suites, after lib.sh and kafka.sh. Keeps a table of authentication attempts, which each
# client program runs concurrently.
#
# A client program takes the CA certificate as its argument, and reads one attempt per line from stdin:
#   NAME BOOTSTRAP MECHANISM USER SECRET [FILE]
# NAME is the client.id. SECRET is a password or, for OAUTHBEARER, the token endpoint. The client authenticates over TLS
# and produces a record to the topic `logins`, repeatedly while FILE exists. Then it prints `NAME: written`, or `NAME: `
# and the error.
clients=() claims=() outcomes=() attempting=()

find_clients() {
  confluent=$(compgen -G "$here/../RaftLog.Exchange/bin/Release/*/RaftLog.Exchange" | tail -1)
  if /usr/bin/python3 -c 'import kafka' 2>/dev/null; then clients+=(kafka-python); else skip kafka-python "the module is not installed"; fi
  if [ -d "$here/kafkajs/node_modules/kafkajs" ]; then clients+=(kafkajs); else skip kafkajs "not installed (npm install in tests/interop/kafkajs)"; fi
  if [ -n "$confluent" ]; then clients+=(Confluent.Kafka); else skip Confluent.Kafka "not built (dotnet build -c Release tests/RaftLog.Exchange)"; fi
  if has_kafka && command -v javac >/dev/null; then clients+=(Java); else skip Java "no folder with Kafka's libs/ was given, or a JDK is missing"; fi
}

become_client() { # CLIENT
  case $1 in
    kafka-python) exec /usr/bin/python3 "$here/logins.py" "$work/ca.crt" ;;
    kafkajs) exec node "$here/kafkajs/logins.js" "$work/ca.crt" ;;
    Confluent.Kafka) exec "$confluent" logins "$work/ca.crt" ;;
    Java) classes=-Xshare:auto become_tool "$here/Logins.java" "$work/ca.crt" ;;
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
  for client in "${clients[@]}"; do
    become_client "$client" <"$work/$client.attempts" >"$work/$client.said" 2>&1 &
    attempting+=($!)
  done
}

judge_attempts() {
  local n
  for n in "${attempting[@]}"; do wait "$n"; done
  for n in "${!claims[@]}"; do check "${claims[n]}" expect "${outcomes[n]}" cat "$work/${claims[n]%%:*}.said"; done
}
