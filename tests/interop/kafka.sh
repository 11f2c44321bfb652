# Sourced after lib.sh by suites that run Apache Kafka's command-line tools.
# Expects $kafka (a directory with Kafka's jars in libs/) and $work (a scratch directory).
has_kafka() { [ -d "$kafka/libs" ] && command -v java >/dev/null; }

quiet_kafka() {
  cat >"$work/log4j2.yaml" <<'Y'
Configuration:
  status: error
  Loggers:
    Root: {level: ERROR}
Y
}

# become_tool CLASS ARGUMENT... : execs a Kafka tool, with the credentials in RAFTLOG_LOGIN.
become_tool() {
  local argument arguments=()
  for argument; do
    case $argument in --bootstrap-server | --producer-props) arguments+=(${RAFTLOG_LOGIN:+--command-config "$RAFTLOG_LOGIN/client.properties"}) ;; esac
    arguments+=("$argument")
  done
  exec java -Xlog:disable "${classes:--XX:SharedArchiveFile=$work/classes.jsa}" -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.configurationFile="$work/log4j2.yaml" -cp "$kafka/libs/*" "${arguments[@]}" 2>&1
}

# The first successful tool saves a class data sharing archive, which halves the JVM startup time of later tools.
tool() {
  if [ -e "$work/classes.jsa" ]; then (become_tool "$@"); return; fi
  local own=$work/classes.$BASHPID
  (classes=-XX:ArchiveClassesAtExit=$own become_tool "$@") || return
  [ ! -e "$own" ] || mv -f "$own" "$work/classes.jsa"
}

expect() { # PATTERN COMMAND... : asserts that the command succeeds and its output matches PATTERN
  local pattern=$1 out
  shift
  out=$("$@") || { echo "$out"; return 1; }
  grep -qE -- "$pattern" <<<"$out" || { echo "no /$pattern/ in: $out"; return 1; }
}

until_expect() { # PATTERN COMMAND... : like expect, but retries for up to two minutes
  local n
  for n in $(seq 1 20); do
    expect "$@" >"$work/until" 2>&1 && return 0
    sleep 3
  done
  cat "$work/until"
  return 1
}

start_kafka() { # [CONFIG=VALUE]... : starts an Apache Kafka broker; sets $kafka_address, unless it is set, and $kafka_pid
  local data=$work/kafka ports
  mkdir -p "$data"
  read -r -a ports < <(/usr/bin/python3 -c '
import socket
taken = [socket.socket() for _ in range(2)]
for s in taken: s.bind(("127.0.0.1", 0))
print(*[s.getsockname()[1] for s in taken])')
  kafka_address=${kafka_address:-127.0.0.1:${ports[0]}}
  cat >"$data/properties" <<X
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:${ports[1]}
listeners=PLAINTEXT://$kafka_address,CONTROLLER://127.0.0.1:${ports[1]}
advertised.listeners=PLAINTEXT://$kafka_address
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=$data/logs
offsets.topic.replication.factor=1
X
  printf '%s\n' "$@" >>"$data/properties"
  tool kafka.tools.StorageTool format -t MkU3OEVBNTcwNTJENDM2Qg -c "$data/properties" >"$data/out" || { cat "$data/out"; return 1; }
  launch_kafka
}

launch_kafka() { # starts the broker of start_kafka again
  local data=$work/kafka n
  java -Xmx512m -Dlog4j2.configurationFile="$work/log4j2.yaml" -cp "$kafka/libs/*" kafka.Kafka "$data/properties" >"$data/out" 2>&1 &
  kafka_pid=$!
  for n in $(seq 1 600); do
    (exec 3<>"/dev/tcp/${kafka_address/://}") 2>/dev/null && return 0
    kill -0 "$kafka_pid" 2>/dev/null || break
    sleep 0.1
  done
  tail -5 "$data/out"
  return 1
}
