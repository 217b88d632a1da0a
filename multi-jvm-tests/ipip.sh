#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# A cloud agent on IPIP as Calico lays it out (N8, N13), for hosts whose kernel has none: the lab of
# examples/calico in an emulated Debian 12, as root. Its cloud changes from VXLAN to IPIP while it runs.
set -euo pipefail
cd "$(dirname "$0")/.."
: "${JAVA_HOME:?has to name the JDK 25 that the nodes will run on}"
work=$(mktemp -dp /var/tmp) machine=$work/machine
trap 'rm -rf "$work"' EXIT

type qemu-system-x86_64 mmdebstrap >/dev/null 2>&1 ||
  apt-get install -qq -y --no-install-recommends qemu-system-x86 mmdebstrap >/dev/null
./selvedge version >/dev/null
mmdebstrap --quiet --variant=minbase --include=linux-image-cloud-amd64,nftables,iptables,iproute2,iputils-ping,fping,procps \
  --include=charon-systemd,libcharon-extra-plugins,libstrongswan-standard-plugins,containernetworking-plugins bookworm "$machine"
cp -a target/dist "$machine/opt/selvedge"
cp -a examples/calico "$machine/opt/calico"
cp -a "$JAVA_HOME/" "$machine/opt/java"
cat >"$machine/opt/try" <<'END'
export PATH=/usr/sbin:/usr/bin
set -e
lab() { /opt/java/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dselvedge.dist=/opt/selvedge -cp /opt/selvedge/selvedge.jar io.selvedge.cli.Selvedge lab "$@"; }
on() { ip netns exec "selv-lab-$1" "${@:2}"; }
to_ipip() { # node, its address in the overlay, the other's, the other's host
  on $1 ip -batch - <<<"address add $2/32 dev tunl0
link set tunl0 up
route replace $3/26 via $4 dev tunl0 proto bird onlink
link del vxlan.calico"
}
modprobe -a ipip tun
lab up -f /opt/calico --timeout 20m
to_ipip cloud1 10.244.7.64 10.244.9.128 10.99.1.3
to_ipip cloud2 10.244.9.128 10.244.7.64 10.99.1.2
until on cloud2 ip route show table 223 | grep 'via 10.99.1.2 dev tunl0'; do sleep 1; done
for way in cloud2{-a,}:10.245.0.2 cloud2-a:192.168.50.11 edge1{-a,}:10.244.9.130 edge1-a:10.99.1.3; do
  echo -n "from ${way%:*}: "; on ${way%:*} fping -r8 ${way#*:}
done
lab status | grep 'clear-text packets: 0'
echo ALL HELD
END
mkfs.ext4 -qF -d "$machine" "$work/disk" 3G >/dev/null
timeout 1800 qemu-system-x86_64 -smp 2 -m 3G -display none -no-reboot -serial stdio -nic none \
  -kernel "$machine"/boot/vmlinuz-* -initrd "$machine"/boot/initrd.img-* -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
  -append "root=/dev/vda rw console=ttyS0 loglevel=0 panic=-1 init=/bin/bash -- /opt/try" </dev/null | sed -u '/Kernel panic/,$d' | tee "$work/console"
grep -q 'ALL HELD' "$work/console"
