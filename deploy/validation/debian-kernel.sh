#!/usr/bin/env bash
# Runs tests that need ESP or IPIP in the kernel, on a lab host in QEMU: the contract tests of the IPsec driver, and a
# lab of examples/calico whose cloud switches from VXLAN to IPIP while it is running.
name=kernel && . "$(dirname "$0")/common.sh"
files=$(mktemp -dp /var/tmp)
trap '[ -n "${KEEP-}" ] || lab down >/dev/null; rm -r "$files"' EXIT
cp -r examples/{hosts,calico} "$files"
rm "$files/hosts/communities.yaml"
sed -i 's/host: container/host: qemu, packages: [conntrack, fping, iptables, socat]/' "$files/hosts/lab.yaml"
lab up -f "$files/hosts" --timeout 5m
for node in cloud1 edge1 edge2; do lab kill $node >/dev/null; done # Only the host is needed.

junit=$(sed -n 's,.*<junit.version>\(.*\)</junit.version>,\1,p' pom.xml)
./mvnw -q -B -pl node-runtime/drivers -am -Dquick -DskipTests package dependency:copy-dependencies -DoutputDirectory="$files/tests"
./mvnw -q -B -N dependency:copy -Dartifact="org.junit.platform:junit-platform-console-standalone:$junit" -DoutputDirectory="$files/junit"
rm "$files"/tests/{jqwik,archunit}*
cp -r node-runtime/drivers/target/quick/target/test-classes target/dist/{dev,lib,*.so,cloud.j{ar,vmoptions},selvedge.jar} "$files"
tar -cC "$files" . | lab exec edge1 -- tar -mxC /opt

lab exec edge1 -- bash -e -o pipefail -c "$(cat <<'END'
dist=/usr/lib/selvedge/dist
cp -r /opt/{dev,lib,*.so,cloud.j{ar,vmoptions},selvedge.jar} $dist # The package for edges lacks these.
java() { $dist/../java/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --sun-misc-unsafe-memory-access=allow -Dselvedge.dist=$dist "$@"; }
lab() { java -cp $dist/selvedge.jar:$dist/dev/devtools.jar io.selvedge.devtools.DevTools lab "$@"; }
on() { ip netns exec "selv-lab-$1" "${@:2}"; }
aa-teardown # The profile of swanctl does not allow the sockets of these tests.

ipsec=io.selvedge.driver.ipsec
java -cp "/opt/junit/*:/opt/test-classes:$dist/lib/*:/opt/tests/*" org.junit.platform.console.ConsoleLauncher execute --disable-banner \
  --details=summary --fail-if-no-tests -c $ipsec.KernelIpsecIT -c $ipsec.KernelPeerIT \
  --select-method=$ipsec.UserspaceIpsecIT#{autoModeUndoesAConfiguredBackendButKeepsAFallback,switchesToKernelEspOrFailsWithHint} | tee /tmp/results
grep -q ' 0 containers skipped' /tmp/results

to_ipip() { # NODE OVERLAY_ADDRESS PEER_OVERLAY_ADDRESS PEER_HOST_ADDRESS PEER_BLOCK
  on $1 ip -batch - <<<"address add $2/32 dev tunl0
link set tunl0 up
route replace $3/32 via $4 dev tunl0 proto bird onlink
route replace $5 via $4 dev tunl0 proto bird onlink
link del vxlan.calico"
}
mount -o remount,exec /run # The lab keeps CNI plugins there.
modprobe -a ipip tun
lab up -f /opt/calico --timeout 20m --tunnels-only
to_ipip cloud1 10.244.9.190 10.244.9.128 10.99.1.3 10.244.9.128/26
to_ipip cloud2 10.244.9.128 10.244.9.190 10.99.1.2 10.244.9.192/26
timeout 300 sh -c 'until ip -n selv-lab-cloud2 route show table 223 | grep "via 10.99.1.2 dev tunl0"; do sleep 1; done'
for flow in cloud2{-a,}:10.245.0.2 cloud2-a:192.168.50.11 edge1{-a,}:10.244.9.130 edge1-a:10.99.1.3; do
  echo -n "from ${flow%:*}: "; on ${flow%:*} fping -r8 ${flow#*:}
done
lab status | grep 'clear-text packets: 0'
END
)"
step "ALL CHECKS PASSED"
