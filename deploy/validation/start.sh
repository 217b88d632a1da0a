#!/usr/bin/env bash
# How soon an edge with its state present carries: from the start of its container of this build's image, and from the
# start of the JVM of a former commit, until it says 'carries' (or, before that word, 'converged'). Medians of five.
name=timing && . "$(dirname "$0")/common.sh"
former="$(build_of "${1:?name a commit}")" pause=0.05
jvm() { for pid in $(ip netns pids "selv-$name-edge1"); do ! grep -qsx java "/proc/$pid/comm" || echo "$pid"; done; }
# One process asks all the while: a new one for each question takes a fifth of a core from who starts.
well_at() {
  timeout 300 perl -MIO::Socket::UNIX -e 'while (1) {
    select undef, undef, undef, 0.03; my $node = IO::Socket::UNIX->new($ARGV[0]) or next; print $node "status\n"; local $/;
    last if <$node> =~ /"converged":true|"inSync":[a-z]+,"health":"healthy"/ }
    open my $up, "/proc/uptime"; print <$up> =~ /^(\S+)/' "$root/nodes/edge1/data/node.sock"
}
age() { awk -v now="$(well_at)" -v tick="$(getconf CLK_TCK)" '{ print now - $22 / tick }' "/proc/$(jvm)/stat"; }
median() { sort -n | sed -n 3p; }

rounds() { # what ends the node, and has it start again
  for _ in 1 2 3 4 5; do
    sleep 20 # until the others are at rest again
    local before="$(jvm)"
    "$@" >/dev/null
    await eval '! kill -0 $before'
    age | tee >(cat >&2) # the entrypoint's process becomes the JVM
  done
}

"$former/selvedge" lab --lab $name up -f "$former/examples/demo" >/dev/null
of_jvm="$(rounds eval '"$former/selvedge" lab --lab $name kill edge1; "$former/selvedge" lab --lab $name start edge1 &' | median)"
lab down >/dev/null
lab up -f examples/demo --kubelet --timeout 200s >/dev/null
of_container="$(rounds lab kubectl -- -n selvedge delete pods --field-selector=spec.nodeName=edge1 --wait=false | median)"
awk -v a="$of_container" -v b="$of_jvm" -v commit="$1" 'BEGIN { printf "container %.2f s, JVM of %s %.2f s: %.2f\n", a, commit, b, a / b }'
