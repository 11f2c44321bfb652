#!/usr/bin/env bash
# Installs, upgrades and rolls back the Helm chart and the plain manifest against a real API server and its controllers.
#   tests/system/programs/kubernetes-api.sh BROKER CLI
# Needs git, and the programs of kubernetes-control-plane.sh.
set -u
. "$(dirname "$0")/kubernetes-control-plane.sh"

# The commits of RaftLog 0.5.0 and of chart 0.1.0. Both can have pods that are selected by the label app.
previous=561e03f40 oldest=58df88f9

# Helm 4 applies objects on the server, where "kubectl scale" becomes the owner of replicas.
force=()
[[ $(helm version --short) == v3* ]] || force=(--force-conflicts)

install() { helm install raftlog "$1" --set image.repository=raftlog "${@:2}"; }
upgrade() { helm upgrade raftlog "$chart" --reuse-values "$@"; }
# live FILTER: queries the namespace's objects.
live() {
  kubectl get statefulset,pod,pvc,service,configmap,secret,pdb,networkpolicy,podmonitor -o json | jq .items >"$work/live.json" && query live "$definitions $1"
}
# shellcheck disable=SC2016 # These are variables of jq.
definitions='def brokers: [kind("Pod") | select(.metadata.name | test("^raftlog-[0-9]+$"))];
  def matches($selector): .metadata.labels as $labels | all($selector.matchLabels | to_entries[]; $labels[.key] == .value)
    and all($selector.matchExpressions[]?; .operator == "In" and any(.values[] == $labels[.key]; .));
  def selected($selector): [kind("Pod") | select(matches($selector)).metadata.name];
  def services: kind("Service") | select(.metadata.name == ("raftlog", "raftlog-brokers")) | {matchLabels: .spec.selector};
  def policies: (kind("PodDisruptionBudget"), kind("PodMonitor")).spec.selector, (kind("NetworkPolicy").spec | .podSelector, .ingress[0].from[0].podSelector);
  def placement: pod | (.affinity, .topologySpreadConstraints) | .. | .labelSelector? // empty;'
uids() { live "[.[] | select(.kind | IN($1)) | .metadata | {(.name): .uid}] | add"; }
unchanged() { uids "$2" | diff <(echo "$1") -; }
lasting='"PersistentVolumeClaim", "Service"'

# The invariant of every rollout.
# shellcheck disable=SC2016 # These are variables of jq.
brokers_are_served() {
  live '[(kind("ConfigMap"), kind("Secret")).metadata.name] as $mountable | [brokers[].metadata.name] as $brokers | {
      unselected: [selected(services, policies) | ($brokers - .)[]],
      missing: ([brokers[].spec.volumes[] | .configMap.name // .secret.secretName // empty] - $mountable)
    }' | tee /dev/stderr | jq -en 'input | all(.[]; . == [])'
}
# Holds when the controller has finished, or waits for a new pod.
# shellcheck disable=SC2016 # These are variables of jq.
controller_is_idle() {
  live '(brokers | length) == spec.replicas and (kind("StatefulSet") | .status.observedGeneration == .metadata.generation) and
    (kind("StatefulSet").status.updateRevision as $revision
      | any(brokers[]; .status.phase == "Pending") or all(brokers[]; .metadata.labels["controller-revision-hash"] == $revision))'
}
# roll: makes new pods ready until the rollout is complete, and checks the invariant at each step.
roll() {
  local pending pod
  while brokers_are_served && soon controller_is_idle && brokers_are_served; do
    pending=$(query live "$definitions"' [brokers[] | select(.status.phase == "Pending").metadata.name] | join(" ")')
    [ -n "$pending" ] || return 0
    for pod in $pending; do mark_ready "$pod" || return; done
  done
  return 1
}
rolls() { "$@" && roll; }
restarts_nothing() { local pods && pods=$(uids '"Pod"') && "$@" && roll && unchanged "$pods" '"Pod"'; }
# rejects MESSAGE VALUES [HELM_OPTION...]: the upgrade fails without creating a revision.
rejects() {
  local history
  history=$(helm history raftlog) && ! upgrade --set "$2" "${@:3}" >"$work/error" 2>&1 &&
    cat "$work/error" && grep -qF "$1" "$work/error" && [ "$history" = "$(helm history raftlog)" ]
}

# prepare NAMESPACE: adds the Secrets, and a pod of another application with the release's name in its labels.
prepare() {
  local secret
  enter_namespace "$1" || return
  for secret in "$secrets"/*/; do kubectl create secret generic "$(basename "$secret")" --from-file "$secret" || return; done
  kubectl create -f - <<'END' && mark_ready foreign
apiVersion: v1
kind: Pod
metadata:
  name: foreign
  labels: { app: raftlog, app.kubernetes.io/instance: raftlog, app.kubernetes.io/name: shop }
spec:
  securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
  containers: [{ name: shop, image: shop, securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } } }]
END
}
create_claim() {
  jq -n --arg name "$1" '{apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: {$name},
    spec: {accessModes: ["ReadWriteOnce"], resources: {requests: {storage: "1Gi"}}}}' | kubectl create -f -
}
ignores_foreign_pod() { live "[selected($1)[]] | index(\"foreign\") == null"; }
admits_only_restricted_pods() { ! kubectl run unrestricted --image shop >"$work/error" 2>&1 && grep 'violates PodSecurity "restricted' "$work/error"; }
# holding_brokers N: N pods mount a configuration with the hold's key.
# shellcheck disable=SC2016 # These are variables of jq.
holding_brokers() {
  live '[kind("ConfigMap") | select(.data["broker.yaml"] // "" | contains("holdFormatLevel")).metadata.name] as $held
    | [brokers[].spec.volumes[].configMap.name | select(IN($held[]))] | length == '"$1"
}
has_load_balancers() { live "[kind(\"Service\") | select(.spec.type == \"LoadBalancer\")] | length == $1"; }

follow_upgrade_notes() { manual=$docs/../CHANGELOG.md follow "$@"; }

# follow HEADING FIRST LAST: runs these lines of a code block of the manual.
follow() {
  local lines line
  mapfile -t lines < <(code_block "$1" sh | sed -n "$2,$3p")
  for line in "${lines[@]}"; do
    case $line in
      "kubectl rollout status "*) roll && $line --timeout 60s ;;
      *) (cd "$docs/.." && eval "$line") ;;
    esac && brokers_are_served || return
  done
  [ ${#lines[@]} = $(($3 - $2 + 1)) ]
}

check_installation() {
  check "install: the namespace is prepared" prepare install
  check "install: the namespace enforces restricted pod security" admits_only_restricted_pods
  check "install: pods with every option are admitted" rolls install "$chart" "${secure[@]}" -f "$work/listeners.yaml" -f "$work/store.yaml" \
    --set serviceAccount.create=true,runAsUser=2000,storage.size=1.5Ti,config.cluster.id=AAAAAAAAAAAAAAAAAAAAAQ
  check "install: no selector matches another application" ignores_foreign_pod 'services, policies, placement'
  check "install: the disruption controller counts three pods" soon live 'kind("PodDisruptionBudget").status | .expectedPods == 3 and .disruptionsAllowed == 1'
  check "install: an upgrade without changes restarts nothing" restarts_nothing upgrade

  kubectl create secret generic other --from-literal cluster.secret=other --from-literal ca.crt=other >/dev/null
  kubectl create secret generic copy --from-file "$secrets/raftlog" >/dev/null
  while read -r values message; do check "install: $values is rejected" rejects "$message" "$values"; done <<'END'
seeds=5,replicas=5 formed with 3
storage.size=2Ti Restore size 1536Gi
storage.className=fast storage cannot change
fullnameOverride=other Set fullnameOverride=raftlog
clusterSecret=other differ in cluster.secret
tls.secret=other differ in ca.crt
config.tiering.url=s3://other must use the same store
config.tiering.endpoint=https://other.example must use the same store
config.cluster.id=BAAAAAAAAAAAAAAAAAAAAQ the volumes belong to cluster
config.cluster.secretFile=/run/secrets/sasl/metrics.token names another file
END
  check "install: a renamed Secret with the same content is accepted" rolls upgrade --set clusterSecret=copy
  check "install: skipChecks accepts another store" rolls upgrade --set 'config.tiering.url=s3://other,skipChecks={config.tiering.url}'
}

replace_fifth_volume() { rolls kubectl scale statefulset raftlog --replicas=4 && kubectl delete pvc data-raftlog-4 && create_claim data-raftlog-4; }
check_scaling() {
  local before
  check "scaling: two brokers are added" rolls upgrade --set replicas=5
  check "scaling: an undrained scale-down is rejected" rejects "node drain 4" replicas=4
  check "scaling: every removed broker must be drained" rejects "node drain 3" 'replicas=3,drainedBrokers={4}'
  check "scaling: a drained broker is removed" rolls upgrade --set 'replicas=4,drainedBrokers={4}'
  check "scaling: its load balancer is removed" has_load_balancers 4
  check "scaling: the confirmation does not outlive the broker's return" rejects "remove the id" replicas=5
  check "scaling: kubectl adds the broker again" rolls kubectl scale statefulset raftlog --replicas=5
  check "scaling: the old confirmation does not remove it" rejects "Broker 4 was added again" config.logging.level=debug
  check "scaling: the broker is stopped, and has a new volume" replace_fifth_volume
  check "scaling: the old confirmation does not cover the new volume" rejects "Broker 4 was added again" config.logging.level=debug
  check "scaling: the confirmation is removed" rolls upgrade --set replicas=5 --set-json 'drainedBrokers=[]' "${force[@]}"
  check "scaling: a new confirmation removes the broker" rolls upgrade --set 'replicas=4,drainedBrokers={4}' "${force[@]}"
  before=$(uids "$lasting")
  check "scaling: replicas=0 stops the cluster" rolls upgrade --set replicas=0
  check "scaling: a stopped cluster is upgraded" upgrade --set config.logging.level=debug
  check "scaling: a stopped cluster keeps its load balancers and volumes" unchanged "$before" "$lasting"
  check "scaling: a stopped cluster cannot start with fewer brokers" rejects "node drain 3" replicas=3
  check "scaling: a stopped cluster keeps its seeds" rejects "formed with 3" seeds=5,replicas=5 --set-json 'drainedBrokers=[]'
  check "scaling: a stopped cluster starts with another secret" rolls upgrade --set replicas=4,clusterSecret=other
  check "scaling: the manual replaces the StatefulSet for larger volumes" restarts_nothing follow "Grow the volumes" 2 3
  check "scaling: the volume template has the new size" live 'spec.volumeClaimTemplates[0].spec.resources.requests.storage == "200Gi"'
}

rejects_installation() { ! install "$chart" --set "$2" >"$work/error" 2>&1 && grep -F "$1" "$work/error"; }
check_reinstallation() {
  check "reinstall: the release is uninstalled" helm uninstall raftlog
  check "reinstall: its pods are gone" soon live 'brokers == []'
  check "reinstall: other seeds are rejected" rejects_installation "formed with 3" seeds=5,replicas=5
  check "reinstall: another cluster id is rejected" rejects_installation "the volumes belong to cluster" replicas=5,config.cluster.id=BAAAAAAAAAAAAAAAAAAAAQ
  check "reinstall: the volumes are deleted" kubectl delete pvc --all
  check "reinstall: a new cluster may have other seeds" rolls install "$chart" --set seeds=5,replicas=5
}

check_names() {
  check "names: the namespace is prepared" prepare names
  check "names: an extra volume is named tls" rolls install "$chart" --set tls.secret=raftlog-tls \
    --set-json 'extraVolumes=[{"name": "tls", "secret": {"secretName": "raftlog-client-ca"}}]'
  check "names: that volume is not compared with tls.secret" restarts_nothing upgrade
  check "names: the StatefulSet is deleted without its pods" kubectl delete statefulset raftlog --cascade=orphan
  check "names: another name is still rejected" rejects "Set fullnameOverride=raftlog" fullnameOverride=other
  check "names: the same name restores the StatefulSet" restarts_nothing upgrade
}

check_rollouts() {
  local store=config.tiering.url=s3://bucket,config.tiering.accessKey=id
  check "rollout: the namespace is prepared" prepare rollout
  check "rollout: the defaults are installed" rolls install "$chart"
  check "rollout: a volume is copied" create_claim data-raftlog-20261230
  check "rollout: the copy does not count as a broker" restarts_nothing timeout -s KILL 60 helm upgrade raftlog "$chart" --reuse-values
  check "rollout: a configuration is rolled out" rolls upgrade --set config.logging.level=debug
  check "rollout: another rollout starts" upgrade --set config.logging.level=warn
  check "rollout: a third configuration interrupts it" rolls upgrade --set config.logging.level=error
  check "rollout: a rollback keeps the ConfigMaps of the running pods" rolls helm rollback raftlog 1
  [[ $(helm version --short) != v3* ]] || check "rollout: an upgrade returns the newer ConfigMaps to the release, for Helm 3" restarts_nothing upgrade
  check "rollout: the rollback is rolled back" rolls helm rollback raftlog 4
  check "rollout: an earlier configuration is used again" rolls upgrade --set config.logging.level=debug
  check "rollout: a credential is given under config" rolls upgrade --set "$store,config.tiering.secretKey=first"
  check "rollout: changing it restarts nothing" restarts_nothing upgrade --set config.tiering.secretKey=second
  check "rollout: the Secret has the new credential" live 'any(kind("Secret"); .data["tiering.secretKey"] == ("second" | @base64))'
  check "rollout: old pods keep a credential that is removed" rolls upgrade --set config.tiering.accessKey=,config.tiering.secretKey=,config.tiering.ambientCredentials=true
  check "rollout: switching TLS on in one step is rejected" rejects "required=false" tls.secret=raftlog-tls
  check "rollout: the next upgrade starts to roll out optional TLS" upgrade --set tls.secret=raftlog-tls,config.cluster.listener.tls.required=false
  check "rollout: it deletes the unused credential" live 'all(kind("Secret"); .metadata.name != "raftlog-inline")'
  check "rollout: TLS cannot be required while a pod has none" rejects "wait for the rollout" config.cluster.listener.tls.required=true
  check "rollout: all pods get optional TLS" roll
  check "rollout: TLS can then be required" rolls upgrade --set config.cluster.listener.tls.required=true
  check "rollout: switching TLS off in one step is rejected" rejects "required=false" tls.secret=
}

chart_of() { echo "$work/$1/docs/deploy/helm/raftlog"; }

check_previous_chart() {
  local before
  check "previous chart: the namespace is prepared" prepare previous
  check "previous chart: it is installed" rolls install "$(chart_of $previous)" "${secure[@]}"
  before=$(uids "$lasting")
  check "previous chart: it is upgraded with its stored values" rolls upgrade
  check "previous chart: it holds the format level" holding_brokers 3
  check "previous chart: it is rolled back" rolls helm rollback raftlog 1
  check "previous chart: the volumes and Services are the same objects" unchanged "$before" "$lasting"
}

check_old_selectors() {
  local before
  check "old selector: the namespace is prepared" prepare selector
  check "old selector: chart 0.1.0 is installed" rolls install "$(chart_of $oldest)" "${secure[@]}"
  before=$(uids "$lasting")
  check "old selector: another name is rejected" rejects "Set fullnameOverride=raftlog" fullnameOverride=other
  check "old selector: pods without the labels are rejected" rejects "would leave the Services" replicas=3
  check "old selector: the previous chart adds the labels" rolls helm upgrade raftlog "$(chart_of $previous)" --reuse-values
  check "old selector: the StatefulSet is rejected" rejects "cannot change to" replicas=3
  check "old selector: the changelog replaces the StatefulSet" follow_upgrade_notes "Helm releases that select by app" 1 3
  check "old selector: no selector matches another application" ignores_foreign_pod 'services, policies, placement'
  check "old selector: the volumes and Services are the same objects" unchanged "$before" "$lasting"
}

check_stopped_upgrade() {
  local before
  check "stopped upgrade: the namespace is prepared" prepare stopped
  check "stopped upgrade: chart 0.1.0 is installed" rolls install "$(chart_of $oldest)" "${secure[@]}"
  before=$(uids "$lasting")
  check "stopped upgrade: the StatefulSet is deleted" kubectl delete statefulset raftlog
  check "stopped upgrade: its pods are gone" soon live 'brokers == []'
  check "stopped upgrade: the chart is upgraded" rolls upgrade
  check "stopped upgrade: it holds the format level" holding_brokers 3
  check "stopped upgrade: the volumes and Services are the same objects" unchanged "$before" "$lasting"
}

check_manifest() {
  local config
  check "manifest: the namespace is prepared" prepare manifest
  check "manifest: the earlier manifest is applied" rolls kubectl apply -f "$work/$previous/docs/deploy/kubernetes.yaml"
  config=$(kubectl get configmap -l app.kubernetes.io/name=raftlog -o name)
  check "manifest: it is upgraded" rolls kubectl apply -f "$docs/deploy/kubernetes.yaml"
  check "manifest: it holds the format level" holding_brokers 3
  check "manifest: the upgrade is undone" rolls kubectl rollout undo statefulset raftlog
  check "manifest: the pods mount the earlier configuration" live "all(brokers[]; any(.spec.volumes[]; .configMap.name == \"${config#*/}\"))"
}

require "the secrets are created" create_secrets
require "the control plane starts" start_control_plane
check_installation
check_scaling
check_reinstallation
check_names
check_rollouts
for commit in $previous $oldest; do
  mkdir "$work/$commit"
  git -C "$docs/.." archive "$commit" docs/deploy | tar -x -C "$work/$commit" || skip_suite "the upgrades need the repository's history"
done
check_previous_chart
check_old_selectors
check_stopped_upgrade
check_manifest
finish
