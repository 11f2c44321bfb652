# Sourced by the Kubernetes suites: helpers that render the chart, query objects and read the manual.
# Reads the suite's arguments, BROKER and CLI. Needs helm, jq and Debian's python3-yaml.
# shellcheck shell=bash
# shellcheck disable=SC2034 # The suites read the variables of this file.
broker=${1:?name the broker: raftlog-broker} cli=${2:?name the CLI: raftlog}
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
docs=$repository/docs
chart=$docs/deploy/helm/raftlog manual=$docs/operating/kubernetes.md
needs helm jq
/usr/bin/python3 -c 'import yaml' 2>/dev/null || lacks python3-yaml

to_json() { /usr/bin/python3 -c 'import json, sys, yaml; json.dump([d for d in yaml.safe_load_all(sys.stdin) if d], sys.stdout)'; }
template() { helm template raftlog "$chart" --namespace shop --kube-version 1.28.0 --set image.repository=raftlog "$@"; }
# render VARIANT [HELM_OPTION...]: writes the chart's objects to VARIANT.json.
render() { template "${@:2}" >"$work/rendered" && to_json <"$work/rendered" >"$work/$1.json"; }
# query VARIANT FILTER: fails if the result is false or null.
query() {
  jq -erS 'def kind(k): .[] | select(.kind == k); def spec: kind("StatefulSet").spec; def pod: spec.template.spec;
    def container: pod.containers[0]; def config: kind("ConfigMap").data["broker.yaml"]; '"$2" "$work/$1.json"
}
# code_block HEADING LANGUAGE: prints the first such block after a heading of the manual.
code_block() { sed -n "/^#* $1/,\$p" "$manual" | block "$2" /dev/stdin; }

code_block TLS yaml >"$work/values.yaml"
code_block "Schema registry" yaml >"$work/registry.yaml"
code_block OIDC yaml >"$work/listeners.yaml"
code_block "Object store" yaml >"$work/store.yaml"
secure=(-f "$work/values.yaml" -f "$work/registry.yaml" --set podMonitor.enabled=true)
to_json <"$docs/deploy/kubernetes.yaml" >"$work/manifest.json"

domain=raftlog-brokers.shop.svc.cluster.local
secrets=$work/secrets
create_secrets() (
  mkdir -p "$secrets"/raftlog{,-tls,-sasl,-client-ca,-store} && cd "$secrets" || exit
  for file in raftlog/cluster.secret raftlog-sasl/{admin.password,metrics.token} raftlog-store/AWS_{ACCESS_KEY_ID,SECRET_ACCESS_KEY}; do
    openssl rand -hex 32 >"$file"
  done
  new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90)
  "${new[@]}" -subj /CN=ca -keyout ca.key -out raftlog-tls/ca.crt &&
    "${new[@]}" -subj /CN=raftlog -CA raftlog-tls/ca.crt -CAkey ca.key -keyout raftlog-tls/tls.key -out raftlog-tls/tls.crt \
      -addext basicConstraints=critical,CA:FALSE -addext "subjectAltName=DNS:*.$domain,DNS:*.example.com" &&
    "${new[@]}" -subj /CN=clients -keyout client-ca.key -out raftlog-client-ca/ca.crt &&
    "${new[@]}" -subj /CN=billing -CA raftlog-client-ca/ca.crt -CAkey client-ca.key -keyout billing.key -out billing.crt \
      -addext basicConstraints=critical,CA:FALSE
)

# localize ROOT: moves the container paths on stdin below a pod's directory.
localize() { sed -E "s#/(var/lib/raftlog|etc/raftlog|run/secrets|tmp/stop)#$1&#g; s#^/usr/local/bin/##"; }

# mount_volumes VARIANT ROOT: creates a pod's files, as the kubelet would.
# shellcheck disable=SC2016 # These are variables of jq.
mount_volumes() {
  local path secret
  while read -r path secret; do
    mkdir -p "$2$path"
    [ "$secret" = null ] || cp "$secrets/$secret"/* "$2$path" || return
  done < <(query "$1" '(pod.volumes | INDEX(.name)) as $v | container.volumeMounts[] | "\(.mountPath) \($v[.name].secret.secretName)"')
  query "$1" config | localize "$2" >"$2/etc/raftlog/broker.yaml"
}
