# Sourced by suites that run Apache Kafka's own command-line tools, after lib.sh: kafka is a folder with Kafka's jars in libs/, work a scratch folder.
has_kafka() { [ -d "$kafka/libs" ] && command -v java >/dev/null; }

quiet_kafka() {
  cat >"$work/log4j2.yaml" <<'Y'
Configuration:
  status: error
  Loggers:
    Root: {level: ERROR}
Y
}

# become_tool CLASS ARGUMENT... : the process becomes one of them, logged in as RAFTLOG_LOGIN says.
become_tool() {
  local argument arguments=()
  for argument; do
    case $argument in --bootstrap-server | --producer-props) arguments+=(${RAFTLOG_LOGIN:+--command-config "$RAFTLOG_LOGIN/client.properties"}) ;; esac
    arguments+=("$argument")
  done
  exec java -Xlog:disable "${classes:--XX:SharedArchiveFile=$work/classes.jsa}" -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dlog4j2.configurationFile="$work/log4j2.yaml" -cp "$kafka/libs/*" "${arguments[@]}" 2>&1
}

# The first tool that succeeds leaves the classes that it has loaded: with them, the others start in half the time.
tool() {
  if [ -e "$work/classes.jsa" ]; then (become_tool "$@"); return; fi
  local own=$work/classes.$BASHPID
  (classes=-XX:ArchiveClassesAtExit=$own become_tool "$@") || return
  [ ! -e "$own" ] || mv -f "$own" "$work/classes.jsa"
}

expect() { # PATTERN COMMAND... : the command succeeds and its output holds the pattern
  local pattern=$1 out
  shift
  out=$("$@") || { echo "$out"; return 1; }
  grep -qE -- "$pattern" <<<"$out" || { echo "no /$pattern/ in: $out"; return 1; }
}

until_expect() { # PATTERN COMMAND... : as expect, for up to two minutes
  local n
  for n in $(seq 1 20); do
    expect "$@" >"$work/until" 2>&1 && return 0
    sleep 3
  done
  cat "$work/until"
  return 1
}

start_kafka() { # [CONFIG=VALUE]... : a broker of Kafka's own, to hold beside ours: its address in kafka_address, its process in kafka_pid
  local data=$work/kafka n ports
  mkdir -p "$data"
  read -r -a ports < <(/usr/bin/python3 -c '
import socket
taken = [socket.socket() for _ in range(2)]
for s in taken: s.bind(("127.0.0.1", 0))
print(*[s.getsockname()[1] for s in taken])')
  kafka_address=127.0.0.1:${ports[0]}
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
  java -Xmx512m -Dlog4j2.configurationFile="$work/log4j2.yaml" -cp "$kafka/libs/*" kafka.Kafka "$data/properties" >"$data/out" 2>&1 &
  kafka_pid=$!
  for n in $(seq 1 600); do
    (exec 3<>"/dev/tcp/127.0.0.1/${ports[0]}") 2>/dev/null && return 0
    kill -0 "$kafka_pid" 2>/dev/null || break
    sleep 0.1
  done
  tail -5 "$data/out"
  return 1
}
