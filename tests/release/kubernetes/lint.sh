#!/usr/bin/env bash
# Lints and renders the Helm chart. It needs no cluster. Debian has no Helm, so micromamba installs it if it is missing.
set -euo pipefail
cd "$(dirname "$0")/../../.."
chart=deploy/helm/shardlet prefix=$PWD/tests/.cache/helm
export PATH=$PATH:$prefix/bin KUBECONFIG=/dev/null

fail() {
  echo "The Helm chart: $*" >&2
  exit 1
}

if ! command -v helm >/dev/null; then
  command -v micromamba >/dev/null || fail "install helm or micromamba to check it."
  micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge kubernetes-helm
fi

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
expect 0 'rollbacks'

render demo rollbacks=true
expect 4 'setParameter=rollbacks=true'
expect 0 'realisticFailures'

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

# The checks of installations and upgrades read the cluster. In this copy, they read the value `global` instead.
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
cp -r $chart/. "$copy"
sed -i -E 's/lookup "[^"]+" ("\w+") \.Release\.Namespace (""|\([^)]*\))/dig \1 dict .Values.global/' "$copy/templates/_checks.tpl"

# check KIND JSON TEXT OPTION...: expects the text in Helm's output if a lookup of that kind returns the JSON.
check() {
  [[ $(helm template demo "$copy" --set-json "global.$1=$2" "${@:4}" 2>&1) == *"$3"* ]] ||
    fail "with ${*:4} and the $1 $2, the output lacks '$3'."
}

# ready_pods REVISION...: prints a list of ready pods of sh1. An empty revision omits its pod.
ready_pods() {
  local i items=''
  for ((i = 1; i <= $#; i++)); do
    [[ -z ${!i} ]] || items+=',{"status": {"conditions": [{"type": "Ready", "status": "True"}]},
      "metadata": {"name": "demo-shardlet-sh1-'$((i - 1))'", "labels": {"controller-revision-hash": "'${!i}'"}}}'
  done
  echo "{\"items\": [${items#,}]}"
}

accepted='kind: StatefulSet' layout='"annotations": {"shardlet/layout": "members=3, shards>0, persistence.enabled=true"}'
check Service "{\"metadata\": {$layout}}" "$accepted" --is-upgrade --set shards=3,routers=1
check Service "{\"metadata\": {$layout}}" 'would lose data' --is-upgrade --set members=1
shard='{"items": [{"metadata": {"name": "demo-shardlet-sh3"}}]}'
check StatefulSet "$shard" 'would delete the shard sh3.' --is-upgrade
check StatefulSet "$shard" "$accepted" --is-upgrade --set 'drained={sh3}'
claim='{"items": [{"metadata": {"name": "data-demo-shardlet-sh3-0", "labels": {"app.kubernetes.io/component": "sh3"}, '$layout'}}]}'
check PersistentVolumeClaim "$claim" 'left the volumes of the shard sh3' --set shards=2
upgrade=(--is-upgrade --set persistence.enabled=false)
check Pod "$(ready_pods old old old)" "$accepted" "${upgrade[@]}"
check Pod "$(ready_pods old old '')" "$accepted" "${upgrade[@]}"
check Pod "$(ready_pods old '' old)" 'sh1-1 is not ready' "${upgrade[@]}"
check Pod "$(ready_pods old old new)" 'sh1-0 is not ready' "${upgrade[@]}"
