#!/usr/bin/env bash
# Usage: conformance.sh [FOCUS]
# Runs the upstream sig-network tests for Services, DNS and Conntrack, including the conformance tests, on a lab with real
# kubelets, without kube-proxy or CoreDNS. All test pods run on three edges. FOCUS and JOBS work as in network-policy.sh.
# Writes the results and the logs to target/conformance. The first run builds the tests with Go. Requires root.
name=conformance output=target/conformance focus=${1-.} && . "$(dirname "$0")/extensions/upstream.sh"

# One test needs a third schedulable node.
sed -i '/name: edge2/{p;s/edge2/edge3/;s/\.12 /.13 /}' "$output/lab/lab.yaml"
sed -i 's/beijing.edge2/&, beijing.edge3/' "$output/lab/communities.yaml"
tail -n 6 "$output/lab/nodes.yaml" | sed 's/edge2/edge3/; s/\.2\.0/.3.0/; s/\.12 /.13 /' >"$output/lab/edge3.yaml"
start_lab
# The skipped tests need SSH, SCTP, the Internet, a feature gate, or kube-proxy and CoreDNS themselves.
find_end_to_end_cases 103 --ginkgo.focus='\[sig-network\] (Services|DNS|Conntrack|EndpointSlice|Networking|HostPort)' \
  --ginkgo.skip='\[(Disruptive\]|Feature:|FeatureGate:|Provider:)|SCTP|kube-proxy urls|DNS configMap'
step "running ${#end_to_end_cases[@]} tests"
run_end_to_end_cases
summarize ${#end_to_end_cases[@]}
