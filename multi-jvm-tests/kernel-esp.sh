#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Tests kernel ESP on hosts whose kernel lacks it. In an emulated Debian 12, runs the contract tests that userspace ESP
# passes on the host, and then tests each kind of path in a lab. Requires root.
set -euo pipefail
cd "$(dirname "$0")/.."
. multi-jvm-tests/guest.sh

junit=$(sed -n 's,.*<junit.version>\(.*\)</junit.version>,\1,p' pom.xml)
./mvnw -q -B -pl node-runtime/drivers -am -Dquick -DskipTests package dependency:copy-dependencies -DoutputDirectory="$guest/opt/tests"
./mvnw -q -B -N dependency:copy -Dartifact="org.junit.platform:junit-platform-console-standalone:$junit" -DoutputDirectory="$guest/opt/junit"
rm "$guest"/opt/tests/{jqwik,archunit}*
cp -a node-runtime/drivers/target/quick/target/test-classes "$guest/opt/"
cp -a examples/standby "$guest/opt/lab"
sed -i 's/nat: symmetric/nat: true/' "$guest/opt/lab/lab.yaml"

in_guest <<'END'
java -Dselvedge.dist=/opt/selvedge -cp '/opt/junit/*:/opt/test-classes:/opt/selvedge/lib/*:/opt/tests/*' org.junit.platform.console.ConsoleLauncher execute --disable-banner \
  --details=summary --fail-if-no-tests -c io.selvedge.driver.ipsec.KernelIpsecIT -c io.selvedge.driver.ipsec.KernelPeerIT --select-method=io.selvedge.driver.ipsec.UserspaceIpsecIT#{autoModeKeepsUserspaceEspButPrefersKernelOnNewNode,switchesToKernelEspOrFailsWithHint} | tee /tmp/results
grep -q ' 0 tests failed' /tmp/results && grep -q ' 0 containers skipped' /tmp/results || exit

pause() { sleep 1; [ $((SECONDS - ${since:=$SECONDS})) -lt 90 ] || { lab status; tail -n 30 /run/selvedge-lab/lab/nodes/*/node.log; exit 1; }; }
status_matches() { echo status | socat -t20 - "UNIX-CONNECT:/run/selvedge-lab/lab/nodes/$1/data/node.sock" 2>/dev/null | grep -qE "$2"; }
await_path() { # PATTERN: waits until both edges report this path and their pods reach each other
  until status_matches edge1 "\"peer\":\"edge2\",\"state\":\"up\",$1" && status_matches edge2 "\"peer\":\"edge1\",\"state\":\"up\",$1" &&
    on edge1-a fping -q -M -b1310 10.244.2.2; do pause; done
  echo "$SECONDS s: pods are connected, $1"; since=$SECONDS
}
lab up -f /opt/lab --timeout 5m
for node in cloud1 cloud2 edge1 edge2; do status_matches $node '"esp":"kernel"'; done
await_path '"path":"direct"'
lab cut edge1 edge2;  await_path '"path":"relay"'
lab cut cloud1;       await_path '"path":"relay","relay":"cloud2"'
lab heal cloud1; lab cut cloud2; await_path '"path":"relay","relay":"cloud1"'
lab heal cloud2; lab cut edge1 cloud1; lab cut edge2 cloud2
until status_matches edge1 '"active":\["cloud2"\]' && status_matches edge2 '"active":\["cloud1"\]'; do pause; done
await_path '"path":"relay"'
lab heal
printf '  connectorWorkers: true\n  connectorTCPPort: 443\n' >>/opt/lab/fabric.yaml
lab apply -f /opt/lab/fabric.yaml; lab cut edge1 edge2
await_device() { for c in cloud1 cloud2; do until on $c ip route show table 219 match "$1" | grep -q "dev $2"; do pause; done; done; echo "$1 is routed through $2"; }
await_device 10.244.1.2 'ipsec[1-8]'; await_device 10.244.2.2 'ipsec[1-8]'
await_path '"path":"relay"'
on box-home nft 'table inet strict { chain each { type filter hook forward priority -10; meta l4proto udp drop; }; }'
until status_matches edge1 '"transport":"tcp"'; do pause; done
await_path '"path":"relay"'
on box-home nft delete table inet strict
sed -i /connectorWorkers/d /opt/lab/fabric.yaml
lab apply -f /opt/lab/fabric.yaml; lab heal
while on cloud1 ip -o link | grep -q 'ipsec[1-8]' || status_matches edge1 '"transport":"tcp"'; do pause; done
await_device 10.244.1.2 ipsec0; await_device 10.244.2.2 ipsec0; since=$SECONDS
sed -i 's/backend = auto/backend = userspace/' /run/selvedge-lab/lab/nodes/edge2/node.conf
lab kill edge2; lab start edge2
until status_matches edge2 '"esp":"userspace"'; do pause; done
await_path '"path":"direct"'
[ -z "$(on edge2 ip xfrm state)" ]
lab status | grep 'clear-text packets: 0'
END
