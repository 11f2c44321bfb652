# Sourced by the suites that run the commands of docs/operating/moving-from-kafka.md. They set $broker and $cli before,
# and afterwards $open_to_everyone and the source's addresses: $old without authentication, and $secured for SCRAM.
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/kafka.sh"
page=$repository/docs/operating/moving-from-kafka.md
needs jq kcat openssl python3
needs_kafka
cd "$work" || exit
unset "${!RAFTLOG_@}"
export XDG_CONFIG_HOME=$work XDG_STATE_HOME=$work RAFTLOG_PASSWORD_MIRROR=mirror-secret RAFTLOG_PASSWORD_BILLING=billing-secret
echo "$RAFTLOG_PASSWORD_MIRROR" >mirror.password

# The page also runs the command through xargs.
mkdir bin && printf '#!/bin/sh\nexec %q "$@"\n' "${cli:?}" >bin/raftlog && chmod +x bin/raftlog && PATH=$work/bin:$PATH
raftlog() { timeout 180 "$cli" "$@" --yes; }
gives() { raftlog "${@:2}" -o json | tee /dev/stderr | jq -en "input | $1"; }
is_caught_up() { gives '.items[0] | .state == "copying" and .lag == 0' mirror status --profile new; }

openssl req -x509 -newkey rsa:2048 -noenc -days 2 -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 -keyout kafka.pem -out kafka-ca.crt 2>/dev/null
cat kafka-ca.crt >>kafka.pem
# shellcheck disable=SC2034 # The suites start Kafka with it.
kafka_security=(
  ssl.keystore.type=PEM "ssl.keystore.location=$work/kafka.pem" sasl.enabled.mechanisms=SCRAM-SHA-512
  'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;'
  authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer super.users=User:ANONYMOUS
)

# with_addresses: replaces the page's example addresses.
with_addresses() { sed "s/kafka-1:9092/$1/; s/raftlog-1:9092/$new/"; }

# follow HEADING: runs the shell blocks of the page's section that apply to the source, and stops at the first failure.
follow() {
  awk -v heading="$1" -v setting="${open_to_everyone:?}:" '
    /^#/ { inside = $0 == heading }
    inside && /```$/ || /# Only if the setting is/ && $NF != setting { code = 0 }
    code
    inside && /```sh$/ { code = 1 }' "$page" | with_addresses "${old:?}" >section.sh
  [ -s section.sh ] || return
  while read -r line; do echo "\$ $line" && eval "$line" </dev/null || return; done <section.sh
}

start_target() {
  plan_cluster
  new=$bootstrap
  cat >broker.yaml <<END
listeners: [{ address: 127.0.0.1 }]
security: { authorizer: acl, superUsers: ["User:ANONYMOUS"] }
END
  sed 's/^   //' "$page" | block yaml /dev/stdin | with_addresses "${secured:?}" >>broker.yaml
  start_nodes 1 2 3
}
