# Sourced instead of kubernetes-common.sh: a Kubernetes control plane on loopback. It has no nodes, so no container runs.
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/kubernetes-common.sh"
needs etcd kube-apiserver kube-controller-manager kubectl openssl

# Helm and kubectl must reach only this API server.
unset "${!HELM_@}" "${!KUBERNETES_@}"
export HOME=$work KUBECONFIG=$work/kubeconfig

start_control_plane() {
  local client peer api token
  read -r client peer api < <(free_ports 3)
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >"$work/tokens"
  openssl genrsa -out "$work/accounts.key" 2048 || return
  launch etcd etcd --data-dir "$work/etcd" --unsafe-no-fsync --listen-peer-urls "http://127.0.0.1:$peer" \
    --listen-client-urls "http://127.0.0.1:$client" --advertise-client-urls "http://127.0.0.1:$client"
  launch api kube-apiserver --etcd-servers "http://127.0.0.1:$client" --bind-address 127.0.0.1 --secure-port "$api" --cert-dir "$work/certificates" \
    --advertise-address 127.0.0.1 --endpoint-reconciler-type none --service-cluster-ip-range 192.0.2.0/24 \
    --token-auth-file "$work/tokens" --authorization-mode RBAC --service-account-issuer test \
    --service-account-key-file "$work/accounts.key" --service-account-signing-key-file "$work/accounts.key"
  kubectl config set-cluster test --server "https://127.0.0.1:$api" &&
    kubectl config set clusters.test.certificate-authority "$work/certificates/apiserver.crt" &&
    kubectl config set-credentials test --token "$token" &&
    kubectl config set-context test --cluster test --user test && kubectl config use-context test || return
  soon kubectl get --raw /readyz || { tail "$work/etcd.log" "$work/api.log" && return 1; }
  launch controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false --kube-api-qps 200 \
    --controllers statefulset,serviceaccount,disruption,garbagecollector,pvc-protection
  kubectl create -f - <<'END' && kubectl wait --for condition=established crd/podmonitors.monitoring.coreos.com
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: podmonitors.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { kind: PodMonitor, plural: podmonitors }
  versions:
    - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
END
}

# enter_namespace NAME: creates a namespace that enforces the restricted Pod Security Standard, and makes it the default.
enter_namespace() {
  kubectl create namespace "$1" && kubectl label namespace "$1" pod-security.kubernetes.io/enforce=restricted &&
    kubectl config set-context --current --namespace "$1" && soon kubectl get serviceaccount default
}

# mark_ready POD: reports the pod's status, as the kubelet would.
mark_ready() {
  kubectl patch pod "$1" --subresource status --type merge \
    -p '{"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}'
}
