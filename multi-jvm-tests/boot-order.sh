#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Boots a Debian 12 VM with a node installed, and again after uninstalling the node. A pod sends to a remote pod from
# the start of the boot, and a dialer brings up the network without waiting for other units, as modem dialers do.
# Fails if a pod packet leaves the VM while the node is installed, or if none leaves afterwards.
# Requires root but not KVM. Takes about six minutes.
set -euo pipefail
cd "$(dirname "$0")/.."
: "${JAVA_HOME:?must be set to the JDK 25 for the node}"
work=$(mktemp -dp /var/tmp) guest=$work/guest failed=0
trap 'rm -rf "$work"' EXIT

run_in_guest() { # runs a command in the guest's root directory, without network access
  unshare --mount --net sh -c 'mount -t proc proc "$0/proc" && exec chroot "$0" "$@"' "$guest" "$@"
}
node() {
  run_in_guest /opt/java/bin/java @/opt/selvedge/node.jvmoptions -cp /opt/selvedge/edge.jar io.selvedge.cli.node.NodeMain "$@"
}

unit() { # NAME WANTED-BY LINE...
  printf '%s\n' "${@:3}" >"$guest/etc/systemd/system/$1.service"
  ln -s "../$1.service" "$guest/etc/systemd/system/$2.target.wants/"
}

boot() { # NAME: writes the guest's report to $work/NAME and its network traffic to $work/NAME.pcap
  mkfs.ext4 -qF -d "$guest" "$work/disk" 3G >/dev/null
  timeout 1200 qemu-system-x86_64 -smp 1 -m 1G -display none -no-reboot -serial "file:$work/console" \
    -kernel "$guest"/boot/vmlinuz-* -initrd "$guest"/boot/initrd.img-* \
    -append "root=/dev/vda rw console=ttyS0 net.ifnames=0 systemd.default_timeout_start_sec=900" \
    -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" -netdev user,id=net,restrict=on \
    -device virtio-net-pci,netdev=net -object "filter-dump,id=dump,netdev=net,file=$work/$1.pcap" ||
    { tail -n 20 "$work/console"; exit 1; }
  tr -d '\r' <"$work/console" | sed -n 's/^REPORT //p' | sort -sn >"$work/$1"
  printf '\n%s: start and activation times, in ms since the kernel started\n' "$1"
  cat "$work/$1"
  echo "unencrypted packets sent: $(leaked "$1")"
}
leaked() { tcpdump -nr "$work/$1.pcap" 'ip and net 10.244.0.0/16' 2>/dev/null | wc -l; }
at() { awk -v unit="$1" -v what="$2" '$3 == unit { print $what }' "$work/installed"; }
check() { "${@:2}" || { echo "FAILED: $1"; failed=1; }; }

type qemu-system-x86_64 mmdebstrap tcpdump >/dev/null ||
  apt-get install -qq -y --no-install-recommends qemu-system-x86 mmdebstrap tcpdump >/dev/null
./selvedge build
./selvedge enroll root --to "$work/root" >/dev/null
./selvedge enroll authority --fabric beijing --root "$work/root" --to "$work/authority" >/dev/null
./selvedge enroll node --authority "$work/authority" --manifests examples/demo --to "$work/nodes" >/dev/null
mmdebstrap --quiet --variant=minbase --include=systemd-sysv,udev,dbus,nftables,iproute2,iputils-ping,procps \
  --include=charon-systemd,libcharon-extra-plugins,libstrongswan-standard-plugins,containerd \
  --include=linux-image-cloud-amd64 bookworm "$guest"
mkdir "$guest/etc/selvedge"
cp -a "$work/nodes/edge1" "$guest/etc/selvedge/enrollment"
cp -a target/dist "$guest/opt/selvedge"
cp -a "$JAVA_HOME" "$guest/opt/java"
echo 'selvedge.node { name = edge1, data-dir = /var/lib/selvedge, enrollment = /etc/selvedge/enrollment }' \
  >"$guest/etc/selvedge/node.conf"

unit pod sysinit '[Unit]' DefaultDependencies=no '[Service]' 'ExecStartPre=sh -e /opt/pod' \
  'ExecStart=ip netns exec pod ping -qi 0.1 10.244.2.7'
cat >"$guest/opt/pod" <<'END'
ip link add cni0 address 02:00:00:00:00:01 type bridge # a fixed MAC address, or udev would change it after the pod has cached it
ip address add 10.244.1.1/24 dev cni0
ip link set cni0 up
ip netns add pod
ip link add pod type veth peer name eth0 netns pod
ip link set pod master cni0 up
ip -n pod address add 10.244.1.9/24 dev eth0
ip -n pod link set eth0 up
ip -n pod route add default via 10.244.1.1
sysctl -qw net.ipv4.ip_forward=1
END
unit dialer multi-user '[Unit]' After=pod.service '[Service]' Type=oneshot RemainAfterExit=yes \
  'ExecStart=sh /opt/dialer'
cat >"$guest/opt/dialer" <<'END'
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0
ip route add default via 10.0.2.2
ip netns exec pod ping -qi 0.1 -w 5 10.244.2.7
nft list counters | awk '$1 == "packets" { sum += $2 } END { print sum + 0 }' >/run/dropped
END
unit report multi-user '[Unit]' 'After=dialer.service containerd.service strongswan.service' \
  '[Service]' 'ExecStart=sh /opt/report' StandardOutput=tty TTYPath=/dev/ttyS0
cat >"$guest/opt/report" <<'END'
until ss -Hulne 'sport = :500' | grep -q service; do sleep 1; done
echo "REPORT UDP 500: $(ss -Hulne 'sport = :500' | grep -o '[^/]*\.service' | sort -u)"
echo "REPORT refused: $(journalctl -u selvedge -u selvedge-filter | grep -ciE 'not permitted|permission denied|not supported by protocol')"
echo "REPORT probe: $(ip -n selvedge-probe -br link show eth0)"
echo "REPORT dropped: $(cat /run/dropped)"
for unit in selvedge-filter.service sysinit.target network-pre.target dialer.service selvedge.service \
  containerd.service strongswan.service; do
  started=$(systemctl show -P InactiveExitTimestampMonotonic $unit)
  up=$(systemctl show -P ActiveEnterTimestampMonotonic $unit)
  printf 'REPORT %6d %6d  %s %s\n' $((started / 1000)) $((up / 1000)) $unit "$(systemctl is-active $unit)"
done
systemctl poweroff -ff
END

node node install --config /etc/selvedge/node.conf >/dev/null
warnings=$(run_in_guest systemd-analyze verify --man=no default.target 2>&1) || true
check "systemd-analyze reports no problems in the units: $warnings" test -z "$warnings"
boot installed
node node uninstall --config /etc/selvedge/node.conf
boot uninstalled

echo
for unit in sysinit.target network-pre.target dialer.service containerd.service; do
  check "the filter is loaded before $unit" test "$(at selvedge-filter.service 2)" -le "$(at $unit 1)"
done
check "no pod packet is sent unencrypted" test "$(leaked installed)" = 0
check "the filter dropped packets of the pod" grep -q 'dropped: [1-9]' "$work/installed"
check "pod packets are sent unencrypted without the filter (control case)" test "$(leaked uninstalled)" -gt 0
check "the systemd unit permits everything that the node needs" grep -q 'refused: 0' "$work/installed"
check "the probe namespace is visible on the host" grep -q 'probe: eth0.* UP' "$work/installed"
check "the node listens on the IKE port" grep -q 'UDP 500: selvedge.service' "$work/installed"
check "the distribution's IKE daemon listens on the port again after uninstalling" grep -q 'UDP 500: strongswan.service' "$work/uninstalled"
[ $failed = 1 ] || echo "ALL CHECKS PASSED"
exit $failed
