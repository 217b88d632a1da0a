#!/usr/bin/env bash
# Usage: conformance.sh [FOCUS]
# Runs the upstream sig-network tests for Services and DNS on a lab with real kubelets, without kube-proxy or CoreDNS. All
# test pods run on two edges. FOCUS is a regular expression that selects tests (default: the conformance tests).
# Writes a JUnit report to target/conformance. The first run builds the tests with Go. Requires root.
name=conformance && . "$(dirname "$0")/../../deploy/validation/common.sh"
export SELVEDGE_LAB_EXTENSION=$PWD/multi-jvm-tests/kubernetes/extensions/conformance.sh
type nc.openbsd curl >/dev/null || apt-get install -qq -y netcat-openbsd curl >/dev/null
programs="$(multi-jvm-tests/kubernetes/binaries kubelet agnhost conformance)"
kubeconfig=--kubeconfig=$root/kubernetes/admin.kubeconfig

step "starting the lab"
# The tests run commands in pods, so the API server must reach the kubelets, which NAT would prevent.
manifests=target/conformance/lab
mkdir -p $manifests && cp multi-jvm-tests/kubernetes/extensions/lab/* $manifests && sed -i 's/nat: true/nat: false/' $manifests/lab.yaml
lab up -f $manifests --kubelet --timeout 400s >/dev/null
on cloud1 "$programs/kubectl" "$kubeconfig" cordon cloud1
step "running the tests"
on cloud1 "$programs/conformance" "$kubeconfig" --kubectl-path="$programs/kubectl" --provider=skeleton --disable-log-dump \
  --report-dir="$PWD/target/conformance" --ginkgo.no-color --ginkgo.focus="${1-\[sig-network\] (Services|DNS|EndpointSlice|Networking|HostPort).*\[Conformance\]}"
