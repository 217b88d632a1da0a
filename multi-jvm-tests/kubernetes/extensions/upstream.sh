# Shared functions of the scripts that run the end-to-end tests of Kubernetes. Set $name, $output and $focus before sourcing this file.
. "${BASH_SOURCE[0]%/*}/../../../deploy/validation/common.sh"
export SELVEDGE_LAB_EXTENSION=$PWD/multi-jvm-tests/kubernetes/extensions/conformance.sh KUBECONFIG=$root/kubernetes/admin.kubeconfig
type nc.openbsd curl wget >/dev/null || apt-get install -qq -y netcat-openbsd curl wget >/dev/null
programs="$(multi-jvm-tests/kubernetes/binaries kubelet coredns agnhost regression-issue-74839 conformance)"
output=$PWD/$output
rm -rf "$output" && mkdir -p "$output/lab" && touch "$output/results.txt"
# The tests run commands in pods, so the API server must reach the kubelets, which NAT would prevent.
cp multi-jvm-tests/kubernetes/extensions/lab/* "$output/lab" && sed -i 's/nat: true/nat: false/' "$output/lab/lab.yaml"

kubectl() { on cloud1 "$programs/kubectl" "$@"; }

start_lab() {
  step "starting the lab"
  lab up -f "$output/lab" --kubelet --timeout 900s >/dev/null
  kubectl cordon cloud1 >/dev/null
}

record() { # result, case, log
  local result=$1
  [[ $result != passed || -z ${RAW_SCTP-} || ! $2 =~ $sctp_cases ]] || result="passed only with raw SCTP"
  echo "$result: $2" >>"$output/results.txt"
  step "$result: $2${3+ (see $3)}"
}

end_to_end() {
  on cloud1 "$programs/conformance" --kubeconfig="$KUBECONFIG" --kubectl-path="$programs/kubectl" --provider=skeleton --num-nodes=2 \
    --disable-log-dump --ginkgo.no-color "$@"
}

find_end_to_end_cases() { # expected number, Ginkgo's options that select the cases; sets $end_to_end_cases
  end_to_end --ginkgo.dry-run "${@:2}" --ginkgo.json-report="$output/cases.json" >/dev/null
  mapfile -t end_to_end_cases < <(jq -r '.[].SpecReports[] | select(.LeafNodeType == "It" and .State == "passed")
    | .ContainerHierarchyTexts + [.LeafNodeText] | join(" ") | sub(".*NetworkPolicy between "; "")' "$output/cases.json" | sort)
  [ ${#end_to_end_cases[@]} = "$1" ] || fail "expected $1 end-to-end cases, but found ${#end_to_end_cases[@]}"
}

run_end_to_end_case() { # case, log
  if end_to_end --ginkgo.v --ginkgo.focus="\\Q$1\\E\$" &>"$2" && grep -q '^SUCCESS! -- 1 Passed' "$2"; then
    record passed "$1"
  elif [[ $1 = *'ExternalTrafficPolicy changes' ]] && grep 'STEP: ensuring' "$2" | tail -n 1 | grep -q 'due to short-circuit rule' &&
    grep -q 'expected client IP to be preserved' "$2"; then
    record "failed as documented in compatibility.md" "$1"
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

summarize() { # expected number of results
  cut -d: -f1 "$output/results.txt" | sort | uniq -c
  grep -v '^passed: ' "$output/results.txt" | sort || true
  [ "$(wc -l <"$output/results.txt")" = "$1" ] || fail "some cases have no result"
  ! grep -q '^FAILED' "$output/results.txt" || fail "some cases failed"
  grep -q '^passed' "$output/results.txt" || fail "no case matches '$focus'"
}
