#!/usr/bin/env bash
# Usage: network-policy.sh [FOCUS]
# Runs two unmodified upstream suites on a lab with real kubelets, with all test pods on two edges: the NetworkPolicy
# end-to-end tests of Kubernetes, and the ClusterNetworkPolicy conformance tests of sigs.k8s.io/network-policy-api.
# FOCUS is a regular expression that selects cases by name (default: all). JOBS is the number of end-to-end cases that run
# at the same time (default: the number of processors, plus one).
# Writes the results and the logs to target/network-policy. The first run builds the tests with Go. Requires root.
name=netpol output=target/network-policy focus=${1-.} && . "$(dirname "$0")/extensions/upstream.sh"
multi-jvm-tests/kubernetes/binaries network-policy-api raw-sctp >/dev/null

# The conformance suite cannot list its cases. A case that is missing from its log has failed.
conformance_cases=(CNPAdminTier{Integration,PriorityField}
  CNP{Admin,Baseline}Tier{{Ingress,Egress}{TCP,UDP,SCTP,NamedPort},Gress,EgressInlineCIDRPeers,PodSelector,PortRange,SamePriority})
sctp_cases='using SCTP|^CNP.*(SCTP|TierGress|InlineCIDRPeers|PortRange)$'

# The SCTP server runs until the timeout (status 124) only if the kernel has SCTP sockets.
SERVE_SCTP_PORT_0=probe timeout 5 "$programs/agnhost" porter &>/dev/null || [ $? = 124 ] || export RAW_SCTP=yes
[ -z "${RAW_SCTP-}" ] || step "this kernel has no SCTP sockets, so the test image performs SCTP handshakes with raw sockets"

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

start_lab
# The CRD is installed last, so the run also checks that Selvedge notices a new CRD.
kubectl apply --server-side -f "$programs/network-policy-api.yaml" >/dev/null

find_end_to_end_cases 48 --ginkgo.focus='Netpol.*Feature:NetworkPolicy'

# The suites must not overlap. An end-to-end case starts dozens of commands in pods at once, which delays the probes of the
# conformance suite beyond their fixed limit of 10 s.
step "running the conformance tests"
run_conformance_cases
step "running the end-to-end tests"
run_end_to_end_cases
for each in CNP{Admin,Baseline}TierEgressNodePeers; do record "not run" "$each (experimental; Selvedge does not support node peers)"; done

[ -z "${RAW_SCTP-}" ] || step "this kernel cannot run the cases marked 'only with raw SCTP' with the upstream SCTP client and server"
step "results of ${#end_to_end_cases[@]} end-to-end cases, and of 24 standard and 6 experimental conformance cases:"
summarize $((${#end_to_end_cases[@]} + ${#conformance_cases[@]} + 2))
