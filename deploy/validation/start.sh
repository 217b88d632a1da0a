#!/usr/bin/env bash
# Measures the time until a restarted edge with stored state is healthy. Compares this build, from the start of its
# container, with the given commit, from the start of its JVM. Prints the medians of five rounds.
name=timing && . "$(dirname "$0")/common.sh"
baseline="$(build_of "${1:?specify a commit}")" pause=0.05
jvm() { for pid in $(ip netns pids "selv-$name-edge1"); do ! grep -qsx java "/proc/$pid/comm" || echo "$pid"; done; }
# Prints the uptime at which the edge is healthy. A single process polls, because one process per request would take a
# fifth of a core from the starting node.
healthy_at() {
  timeout 300 perl -MIO::Socket::UNIX -e 'while (1) {
    select undef, undef, undef, 0.03; my $node = IO::Socket::UNIX->new($ARGV[0]) or next; print $node "status\n"; local $/;
    last if <$node> =~ /"inSync":[a-z]+,"health":"(?:$ARGV[1])"/ }
    open my $up, "/proc/uptime"; print <$up> =~ /^(\S+)/' "$root/nodes/edge1/data/node.sock" healthy
}
age() { awk -v now="$(healthy_at)" -v tick="$(getconf CLK_TCK)" '{ print now - $22 / tick }' "/proc/$(jvm)/stat"; }
median() { sort -n | sed -n 3p; }

rounds() { # COMMAND...: a command that stops the node and starts it again
  for _ in 1 2 3 4 5; do
    sleep 20 # lets the other nodes become idle
    local before="$(jvm)"
    "$@" >/dev/null
    await eval '! kill -0 $before'
    age | tee >(cat >&2) # the entrypoint's process becomes the JVM
  done
}

"$baseline/selvedge" lab --lab $name up -f "$baseline/examples/demo" >/dev/null
jvm_seconds="$(rounds eval '"$baseline/selvedge" lab --lab $name kill edge1; "$baseline/selvedge" lab --lab $name start edge1 &' | median)"
lab down >/dev/null
lab up -f examples/demo --kubelet --timeout 200s >/dev/null
container_seconds="$(rounds lab kubectl -- -n selvedge delete pods --field-selector=spec.nodeName=edge1 --wait=false | median)"
awk -v a="$container_seconds" -v b="$jvm_seconds" -v commit="$1" 'BEGIN { printf "container %.2f s, JVM of %s %.2f s: %.2f\n", a, commit, b, a / b }'
