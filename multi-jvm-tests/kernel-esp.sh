#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# ESP in the kernel (N12), for hosts whose kernel has none: in an emulated Debian 12, as root, the contract that
# userspace passes on the host, and then a lab on each of its paths.
set -euo pipefail
cd "$(dirname "$0")/.."
. multi-jvm-tests/guest.sh

junit=$(sed -n 's,.*<junit.version>\(.*\)</junit.version>,\1,p' pom.xml)
./mvnw -q -B -pl node-runtime/drivers -am -Dquick -DskipTests package dependency:copy-dependencies -DoutputDirectory="$machine/opt/tests"
./mvnw -q -B -N dependency:copy -Dartifact="org.junit.platform:junit-platform-console-standalone:$junit" -DoutputDirectory="$machine/opt/junit"
rm "$machine"/opt/tests/{jqwik,archunit}*
cp -a node-runtime/drivers/target/quick/target/test-classes "$machine/opt/"
cp -a examples/standby "$machine/opt/lab"
sed -i 's/nat: symmetric/nat: true/' "$machine/opt/lab/lab.yaml"

in_guest <<'END'
java -cp '/opt/junit/*:/opt/test-classes:/opt/selvedge/lib/*:/opt/tests/*' org.junit.platform.console.ConsoleLauncher execute --disable-banner \
  --details=summary --fail-if-no-tests -c io.selvedge.driver.ipsec.KernelIpsecIT --select-method=io.selvedge.driver.ipsec.UserspaceIpsecIT#n12_{whoEncryptedInUserspaceGoesOnAndANewNodeTriesTheKernel,theKernelIsHadOrRefusedWithWhatToDo} | tee /tmp/said
grep -q ' 0 tests failed' /tmp/said && grep -q ' 0 containers skipped' /tmp/said || exit

pause() { sleep 1; [ $((SECONDS - ${since:=$SECONDS})) -lt 90 ] || { lab status; tail -n 30 /run/selvedge-lab/lab/nodes/*/node.log; exit 1; }; }
says() { echo status | socat -t20 - "UNIX-CONNECT:/run/selvedge-lab/lab/nodes/$1/data/node.sock" 2>/dev/null | grep -qE "$2"; }
talk() { # the path that both edges are to say
  until says edge1 "\"peer\":\"edge2\",\"state\":\"up\",$1" && says edge2 "\"peer\":\"edge1\",\"state\":\"up\",$1" &&
    on edge1-a fping -q -M -b1372 10.244.2.2; do pause; done
  echo "$SECONDS s: pods talk, $1"; since=$SECONDS
}
lab up -f /opt/lab --timeout 5m
for node in cloud1 cloud2 edge1 edge2; do says $node '"esp":"kernel"'; done
talk '"path":"direct"'
lab cut edge1 edge2;  talk '"path":"relay"'
lab cut cloud1;       talk '"path":"relay","relay":"cloud2"'
lab heal cloud1; lab cut cloud2; talk '"path":"relay","relay":"cloud1"'
lab heal cloud2; lab cut edge1 cloud1; lab cut edge2 cloud2
until says edge1 '"active":\["cloud2"\]' && says edge2 '"active":\["cloud1"\]'; do pause; done
talk '"path":"relay"'
lab heal
printf '  connectorWorkers: true\n  connectorTCPPort: 443\n' >>/opt/lab/fabric.yaml
lab apply -f /opt/lab/fabric.yaml; lab cut edge1 edge2
by() { for c in cloud1 cloud2; do until on $c ip route show table 219 match "$1" | grep -q "dev $2"; do pause; done; done; echo "$1 by $2"; }
by 10.244.1.2 'ipsec[1-8]'; by 10.244.2.2 'ipsec[1-8]'
talk '"path":"relay"'
on box-home nft 'table inet strict { chain each { type filter hook forward priority -10; meta l4proto udp drop; }; }'
until says edge1 '"transport":"tcp"'; do pause; done
talk '"path":"relay"'
on box-home nft delete table inet strict
sed -i /connectorWorkers/d /opt/lab/fabric.yaml
lab apply -f /opt/lab/fabric.yaml; lab heal
while on cloud1 ip -o link | grep -q 'ipsec[1-8]' || says edge1 '"transport":"tcp"'; do pause; done
by 10.244.1.2 ipsec0; by 10.244.2.2 ipsec0; since=$SECONDS
sed -i 's/backend = auto/backend = userspace/' /run/selvedge-lab/lab/nodes/edge2/node.conf
lab kill edge2; lab start edge2
until says edge2 '"esp":"userspace"'; do pause; done
talk '"path":"direct"'
[ -z "$(on edge2 ip xfrm state)" ]
lab status | grep 'clear-text packets: 0'
END
