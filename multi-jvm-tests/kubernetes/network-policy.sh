#!/usr/bin/env bash
# Usage: network-policy.sh [FOCUS]
# Runs two unmodified upstream suites on a lab with real kubelets, with all test pods on two edges: the NetworkPolicy
# end-to-end tests of Kubernetes, and the ClusterNetworkPolicy conformance tests of sigs.k8s.io/network-policy-api.
# FOCUS is a regular expression that selects cases by name (default: all). JOBS is the number of end-to-end cases that run
# at the same time (default: the number of processors, plus one).
# Writes the results and the logs to target/network-policy. The first run builds the tests with Go. Requires root.
name=netpol && . "$(dirname "$0")/../../deploy/validation/common.sh"
export SELVEDGE_LAB_EXTENSION=$PWD/multi-jvm-tests/kubernetes/extensions/conformance.sh
type nc.openbsd curl >/dev/null || apt-get install -qq -y netcat-openbsd curl >/dev/null
programs="$(multi-jvm-tests/kubernetes/binaries kubelet agnhost conformance network-policy-api raw-sctp)"
export KUBECONFIG=$root/kubernetes/admin.kubeconfig
focus=${1-.} output=$PWD/target/network-policy
kubectl() { on cloud1 "$programs/kubectl" "$@"; }
rm -rf "$output" && mkdir -p "$output/lab" && touch "$output/results.txt"

# The conformance suite cannot list its cases. A case that is missing from its log has failed.
conformance_cases=(CNPAdminTier{Integration,PriorityField}
  CNP{Admin,Baseline}Tier{{Ingress,Egress}{TCP,UDP,SCTP,NamedPort},Gress,EgressInlineCIDRPeers,PodSelector,PortRange,SamePriority})
sctp_cases='using SCTP|^CNP.*(SCTP|TierGress|InlineCIDRPeers|PortRange)$'

# The SCTP server runs until the timeout (status 124) only if the kernel has SCTP sockets.
SERVE_SCTP_PORT_0=probe timeout 5 "$programs/agnhost" porter &>/dev/null || [ $? = 124 ] || export RAW_SCTP=yes
[ -z "${RAW_SCTP-}" ] || step "this kernel has no SCTP sockets, so the test image performs SCTP handshakes with raw sockets"

record() { # result, case, log
  local result=$1
  [[ $result != passed || -z ${RAW_SCTP-} || ! $2 =~ $sctp_cases ]] || result="passed only with raw SCTP"
  echo "$result: $2" >>"$output/results.txt"
  step "$result: $2${3+ (see $3)}"
}

end_to_end() {
  on cloud1 "$programs/conformance" --kubeconfig="$KUBECONFIG" --provider=skeleton --disable-log-dump --ginkgo.no-color "$@"
}

run_end_to_end_case() { # case, log
  if end_to_end --ginkgo.v --ginkgo.focus="\\Q$1\\E\$" &>"$2" && grep -q '^SUCCESS! -- 1 Passed' "$2"; then
    record passed "$1"
  else
    record FAILED "$1" "$2"
  fi
}

run_end_to_end_cases() {
  local each count=0
  for each in "${end_to_end_cases[@]}"; do
    [[ $each =~ $focus ]] || { record "not run" "$each" >/dev/null; continue; }
    [ $((count++)) -lt "${JOBS:-$(($(nproc) + 1))}" ] || wait -n
    run_end_to_end_case "$each" "$output/end-to-end-$count.log" &
  done
  wait
}

# These cases run one after another, because they share their pods and their policies are cluster-wide.
run_conformance_cases() {
  local each selected=() log=$output/conformance.log
  for each in "${conformance_cases[@]}"; do
    if [[ $each =~ $focus ]]; then selected+=("$each"); else record "not run" "$each" >/dev/null; fi
  done
  [ ${#selected[@]} != 0 ] || return 0
  on cloud1 "$programs/network-policy-api" -test.v=test2json -test.run "^TestConformance\$/^($(IFS='|' && echo "${selected[*]}"))\$" \
    -supported-features ClusterNetworkPolicyNamedPorts &>"$log" || true
  for each in "${selected[@]}"; do
    if grep -q -- "--- PASS: TestConformance/$each " "$log"; then record passed "$each"; else record FAILED "$each" "$log"; fi
  done
}

step "starting the lab"
# The tests run commands in pods, so the API server must reach the kubelets, which NAT would prevent.
cp multi-jvm-tests/kubernetes/extensions/lab/* "$output/lab" && sed -i 's/nat: true/nat: false/' "$output/lab/lab.yaml"
lab up -f "$output/lab" --kubelet --timeout 900s >/dev/null
kubectl cordon cloud1 >/dev/null
# The CRD is installed last, so the run also checks that Selvedge notices a new CRD.
kubectl apply --server-side -f "$programs/network-policy-api.yaml" >/dev/null

end_to_end --ginkgo.dry-run --ginkgo.focus='Netpol.*Feature:NetworkPolicy' --ginkgo.json-report="$output/cases.json" >/dev/null
mapfile -t end_to_end_cases < <(jq -r '.[].SpecReports[] | select(.LeafNodeType == "It" and .State == "passed")
  | .ContainerHierarchyTexts + [.LeafNodeText] | join(" ") | sub(".*NetworkPolicy between "; "")' "$output/cases.json" | sort)
[ ${#end_to_end_cases[@]} = 48 ] || fail "expected 48 end-to-end cases, but found ${#end_to_end_cases[@]}"

# The suites must not overlap. An end-to-end case starts dozens of commands in pods at once, which delays the probes of the
# conformance suite beyond their fixed limit of 10 s.
step "running the conformance tests"
run_conformance_cases
step "running the end-to-end tests"
run_end_to_end_cases
for each in CNP{Admin,Baseline}TierEgressNodePeers; do record "not run" "$each (experimental; Selvedge does not support node peers)"; done

step "results of ${#end_to_end_cases[@]} end-to-end cases, and of 24 standard and 6 experimental conformance cases:"
cut -d: -f1 "$output/results.txt" | sort | uniq -c
[ -z "${RAW_SCTP-}" ] || echo "This kernel cannot run the cases marked 'only with raw SCTP' with the upstream SCTP client and server."
grep -v '^passed: ' "$output/results.txt" | sort
[ "$(wc -l <"$output/results.txt")" = $((${#end_to_end_cases[@]} + ${#conformance_cases[@]} + 2)) ] || fail "some cases have no result"
! grep -q '^FAILED' "$output/results.txt" || fail "some cases failed"
grep -q '^passed' "$output/results.txt" || fail "no case matches '$focus'"
