# Sourced instead of ../lib.sh by the suites that run Apache Kafka's tools or broker, or other clients of this folder.
# $kafka, or else RAFTLOG_KAFKA, names a folder with Kafka's jars in libs/.
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
interop=$repository/tests/system/interop
kafka=${kafka:-${RAFTLOG_KAFKA:-}}

no_kafka="needs Java, and a folder with Kafka's libs/ in RAFTLOG_KAFKA"
has_kafka() { [ -d "$kafka/libs" ] && has java; }
needs_kafka() { has_kafka || skip_suite "$no_kafka"; }

no_kafkajs="not installed (npm install in tests/system/interop/kafkajs)"
has_kafkajs() { [ -d "$interop/kafkajs/node_modules/kafkajs" ]; }

# kafkajs_suite BOOTSTRAP RECORDS
kafkajs_suite() {
  if has_kafkajs; then include kafkajs env -C "$interop/kafkajs" node run.js "$@"; else missing_tool kafkajs "$no_kafkajs"; fi
}

# exchange ARGUMENT...: runs tests/system/RaftLog.Exchange, as built with the solution.
exchange() { dotnet run -c Release --no-build --project "$repository/tests/system/RaftLog.Exchange" -- "$@" "$interop"; }

cat >"$work/log4j2.yaml" <<'END'
Configuration:
  status: error
  Loggers:
    Root: {level: ERROR}
END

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

# until_expect PATTERN COMMAND... : retries for two minutes, because each attempt may start a JVM.
until_expect() { within 120 expect "$@"; }

start_kafka() { # [CONFIG=VALUE]... : starts Apache Kafka as the process "kafka"; sets $kafka_address, unless it is set
  local data=$work/kafka ports
  mkdir -p "$data"
  read -r -a ports < <(free_ports 2)
  kafka_address=${kafka_address:-127.0.0.1:${ports[0]}}
  cat >"$data/properties" <<END
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:${ports[1]}
listeners=PLAINTEXT://$kafka_address,CONTROLLER://127.0.0.1:${ports[1]}
advertised.listeners=PLAINTEXT://$kafka_address
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs=$data/logs
offsets.topic.replication.factor=1
END
  printf '%s\n' "$@" >>"$data/properties"
  format_kafka "$data/properties" && restart_kafka
}

format_kafka() { tool kafka.tools.StorageTool format -t MkU3OEVBNTcwNTJENDM2Qg -c "$1"; }

# launch_kafka NAME PROPERTIES
launch_kafka() { launch "$1" java -Xmx512m -Dlog4j2.configurationFile="$work/log4j2.yaml" -cp "$kafka/libs/*" kafka.Kafka "$2"; }

restart_kafka() {
  launch_kafka kafka "$work/kafka/properties"
  await kafka accepts_connections "$kafka_address"
}

accepts_connections() { (exec 3<>"/dev/tcp/${1/://}") 2>/dev/null; }
