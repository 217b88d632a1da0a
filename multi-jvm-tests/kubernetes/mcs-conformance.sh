#!/usr/bin/env bash
# Usage: mcs-conformance.sh [--report | FOCUS]
# Runs the unmodified conformance suite of the Multi-Cluster Services API, sigs.k8s.io/mcs-api/conformance, on a cluster set
# of two clusters with real kubelets. The results are in docs/reference/compatibility.md.
# FOCUS is a regular expression that selects specs by name (default: all). --report also copies the suite's report to docs.
# CLUSTERS is the order of the clusters (default: beijing,shanghai). Most specs export a Service only from the first one.
# Writes the log and the reports to target/mcs-conformance. The first run builds the suite with Go. Requires root.
focus= report=
case $#:${1-} in
  0: | 1:[!-]*) focus=${1-} ;;
  1:--report) report=docs/reference/mcs-conformance-report.yaml ;;
  *) echo "usage: $0 [--report | FOCUS]" >&2; exit 2 ;;
esac
name=mcs && . "$(dirname "$0")/../../deploy/validation/common.sh"
extensions=$PWD/multi-jvm-tests/kubernetes/extensions output=$PWD/target/mcs-conformance
declare -A expected=([Required]=15 [Optional]=13)
export SELVEDGE_LAB_EXTENSION=$extensions/mcs-conformance.sh KUBECONFIG=$root/clusters.kubeconfig
type nc.openbsd >/dev/null || apt-get install -qq -y netcat-openbsd >/dev/null
programs="$(multi-jvm-tests/kubernetes/binaries kubelet kube-proxy coredns mcs-api)"
kubectl() { on wan "$programs/kubectl" --context="$1" "${@:2}"; }

# Writes a kubeconfig with one context for each cluster, named after the cluster.
write_kubeconfig() {
  local cluster files=()
  for cluster in beijing shanghai; do
    files+=("$root/$cluster.kubeconfig")
    sed -E "s/(name|cluster|user|current-context): (test|user)\b/\1: $cluster/g
      s|server: \"https://127.0.0.1|tls-server-name: localhost, server: \"https://$(address "$cluster-cloud1")|" \
      "$root/cluster-$cluster/kubernetes/admin.kubeconfig" >"${files[-1]}"
  done
  KUBECONFIG=$(IFS=: && echo "${files[*]}") "$programs/kubectl" config view --raw >"$KUBECONFIG"
}

start_coredns() { # cluster
  local fabdns
  await kubectl "$1" -n selvedge get service fabdns >/dev/null
  fabdns=$(kubectl "$1" -n selvedge get service fabdns -o jsonpath='{.spec.clusterIP}')
  sed "s/FABDNS/$fabdns/" "$extensions/coredns.yaml" | kubectl "$1" apply -f - >/dev/null
  kubectl "$1" -n kube-system wait pod/coredns --for=condition=Ready --timeout=5m >/dev/null
}

start_lab() {
  step "starting the lab"
  lab up -f "$extensions/mcs-lab" --kubelet --timeout 600s
  write_kubeconfig
  step "starting CoreDNS"
  start_coredns beijing
  start_coredns shanghai
  # The test pods of beijing use kube-proxy and CoreDNS. Those of shanghai use the Service proxy and DNS server of an edge.
  kubectl shanghai cordon cloud1 >/dev/null
}

# Reads Ginkgo's verbose output, in which a spec starts with its name after a rule, and ends with a bullet and its duration.
print_progress() {
  local line previous= spec=
  while IFS= read -r line; do
    [[ $previous != ------* ]] || spec=${line# }
    [[ $line != •* ]] || step "${line#• } $spec"
    previous=$line
  done
}

run_suite() (
  cd "$output" # The suite writes report.yaml and report.html to its working directory.
  on wan "$programs/mcs-api" -contexts="${CLUSTERS:-beijing,shanghai}" -organization='The Selvedge authors' -project=Selvedge \
    -version="$(grep -oP '^appVersion: "?\K[^"]+' "$OLDPWD/deploy/chart/Chart.yaml")" \
    -ginkgo.v -ginkgo.no-color -ginkgo.json-report=specs.json ${focus:+"-ginkgo.focus=$focus"} 2>&1 | tee suite.log | print_progress
)

# Prints "LEVEL RESULT: NAME" for each spec. Ginkgo reports a spec outside the focus as skipped, but without a reason.
results() {
  jq -r '.[].SpecReports[] | select(.LeafNodeType == "It")
    | ([.ContainerHierarchyLabels, .LeafNodeLabels] | flatten | map(select(. == "Required" or . == "Optional")) | first) as $level
    | (if .State == "skipped" and (.Failure.Message // "") == "" then "not run" else .State end) as $result
    | "\($level) \($result): \(.ContainerHierarchyTexts + [.LeafNodeText] | map(select(. != "")) | join(" "))"' "$output/specs.json"
}

count() { grep -c "^$1" "$output/results.txt" || true; }

rm -rf "$output" && mkdir -p "$output"
start_lab
step "running the suite"
run_suite && status=0 || status=$?
results | sort >"$output/results.txt" || fail "the suite wrote no results; see $output/suite.log"

grep -vE '^\w+ (passed|not run): ' "$output/results.txt" || true
for level in Required Optional; do
  step "$level specs: $(count "$level passed") of ${expected[$level]} passed, $(count "$level not run") not run"
done
for level in Required Optional; do
  [ "$(count "$level ")" = "${expected[$level]}" ] || fail "expected ${expected[$level]} $level specs, but the suite has $(count "$level ")"
done
[ $status = 0 ] && ! grep -qvE "^\w+ (passed${focus:+|not run}): " "$output/results.txt" ||
  fail "some specs failed or were skipped; see $output/suite.log, and set KEEP=yes to keep the lab"
[ "$(count '\w* passed')" != 0 ] || fail "no spec matches '$focus'"
[ -z "$report" ] || { cp "$output/report.yaml" "$report" && step "wrote $report"; }
