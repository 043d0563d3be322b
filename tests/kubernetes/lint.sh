#!/usr/bin/env bash
# Lints and renders the Helm chart. It needs no cluster. Debian has no Helm, so micromamba installs it if it is missing.
set -euo pipefail
cd "$(dirname "$0")/../.."
chart=deploy/helm/shardlet prefix=$PWD/tests/.cache/helm
export PATH=$PATH:$prefix/bin KUBECONFIG=/dev/null

if ! command -v helm >/dev/null; then
  command -v micromamba >/dev/null || { echo "Skipped the Helm chart, because neither helm nor micromamba is installed." && exit; }
  micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge kubernetes-helm
fi

fail() {
  echo "The Helm chart: $*" >&2
  exit 1
}

# render RELEASE VALUES: lints the chart with these values, and sets `manifests`.
render() {
  values=$2
  manifests=$(helm lint --strict $chart --set "$values" 2>&1) || fail "$manifests"
  manifests=$(helm template "$1" $chart --set "$values")
}

# expect COUNT PATTERN: checks the number of matching lines in the manifests.
expect() {
  local found
  found=$(grep -cE -- "$2" <<<"$manifests" || true)
  [[ $found == "$1" ]] || fail "with $values, $found lines match '$2' instead of $1."
}

render demo faults=false
expect 4 '^kind: StatefulSet'
expect 12 '^kind: Service'
expect 1 '^  name: demo-shardlet$'
expect 4 'maxUnavailable: 1'
expect 3 'volumeClaimTemplates'

render demo shards=0,members=5,auth.existingSecret=root,persistence.storageClass=fast
expect 1 '^kind: StatefulSet'
expect 1 'maxUnavailable: 2'
expect 1 'keyFile'
expect 0 'mongos|shardsvr'

render demo 'members=2,persistence.enabled=false,nodeSelector.disk=ssd,tolerations[0].operator=Exists'
expect 3 'maxUnavailable: 0'
expect 0 'volumeClaimTemplates'
expect 6 '"disk":"ssd"'

# Helm accepts this name, but Kubernetes accepts it neither for a Service nor for a StatefulSet.
render 1.a-release-whose-name-has-the-maximum-length-for-hel shards=1
expect 3 'serviceName: [a-z][a-z0-9-]{0,51}$'

for values in shards=-1 members=0 routers=0 shard=3 faults=yes; do
  [[ $(helm template $chart --set $values 2>&1) == *schema* ]] || fail "the schema accepts $values."
done
