#!/bin/bash
# Lints and renders the chart, and checks that it refuses wrong values. ./dev lint runs this.
set -euo pipefail
chart=packaging/helm/xce
export KUBECONFIG=/nonexistent # no cluster is asked
common=(--kube-version 1.30.0 --namespace batch --set image.repository=xce --set ephemeral=true)

fail() {
  echo "$chart: $*"
  exit 1
}
render() { helm template "${release:-xce}" $chart "${common[@]}" "$@" 2>&1; }
refuses() { # CAUSE ARGUMENT...
  local output
  ! output=$(render "${@:2}") || fail "accepts ${*:2}"
  [[ $output = *"$1"* ]] || fail "refuses ${*:2} without naming '$1': $output"
}

for key in version appVersion; do
  grep -qx "$key: $(<VERSION)" $chart/Chart.yaml || fail "$key in Chart.yaml differs from VERSION"
done

for values in $chart/values.yaml packaging/helm/all_values.yaml; do
  helm lint --strict --quiet $chart "${common[@]}" --values "$values"
  output=$(render --values "$values") || fail "$output"
done
# Helm reads numbers as floating point, and prints large ones with an exponent.
[[ $output != *e+0* ]] || fail "a number has an exponent"
grep -o 'mark[0-9]\+' packaging/helm/all_values.yaml | while read -r value; do
  [[ $output = *"$value"* ]] || fail "the value '$value' of all_values.yaml has no effect"
done

refuses repository --set image.repository=
refuses /home --set ephemeral=false
refuses /home --set ephemeral=false --set 'volumeMounts[0].mountPath=/homework'
output=$(render --set ephemeral=false --set 'volumeMounts[0].mountPath=/home/') || fail "$output"
refuses replica --set worker.replica=3
refuses cpus --set worker.cpus=500m
refuses shmMiB --set worker.shmMiB=0
refuses flags --set 'controller.flags={lease_ms=1}'
refuses "listed twice" --set-json 'users=[{"name":"ann","uid":1000},{"name":"bob","uid":1000}]'
refuses "user of the image" --set-json 'users=[{"name":"root","uid":1000}]'
refuses "user of the image" --set-json 'users=[{"name":"backup","uid":1000}]'
refuses "user of the image" --set-json 'users=[{"name":"ann","uid":65534}]'
refuses pools.namespace --set pools.namespace=batch
refuses worker.gpus --set worker.gpuType=h100
refuses podPatch --set worker.podPatch.runtimeClassName=nvidia
refuses "no container wroker" --set 'worker.podPatch.spec.containers[0].name=wroker'
refuses "needs a name" --set 'worker.podPatch.spec.containers[0].tty=true'
refuses "not supported" --set-json "login.podPatch={\"spec\":{\"\$patch\":\"replace\"}}"
release=1st refuses "release's name"

output=$(python3 -B packaging/helm/check_pods.py 2>&1) || fail "$output"
