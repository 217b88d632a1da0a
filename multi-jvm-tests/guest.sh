# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# A Debian 12 for an emulator, with this build in it: for lanes that need what the host's kernel lacks. Its root is $machine.
: "${JAVA_HOME:?has to name the JDK 25 that the nodes will run on}"
work=$(mktemp -dp /var/tmp) machine=$work/machine
trap 'rm -rf "$work"' EXIT

type qemu-system-x86_64 mmdebstrap >/dev/null 2>&1 ||
  apt-get install -qq -y --no-install-recommends qemu-system-x86 mmdebstrap >/dev/null
./selvedge build
mmdebstrap --quiet --variant=minbase --include=linux-image-cloud-amd64,nftables,iptables,iproute2,iputils-ping,fping,procps,socat \
  --include=charon-systemd,libcharon-extra-plugins,libstrongswan-standard-plugins,containernetworking-plugins bookworm "$machine"
cp -a target/dist "$machine/opt/selvedge"
cp -a "$JAVA_HOME/" "$machine/opt/java"

in_guest() { # boots it, and runs the script on its input, of which no line may fail
  cat - /dev/fd/3 3<&0 <<'END' >"$machine/opt/try"
export PATH=/usr/sbin:/usr/bin
set -e
mount -o remount,exec /run # the lab keeps CNI plugins there
java() { /opt/java/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --sun-misc-unsafe-memory-access=allow "$@"; }
lab() { java -Dselvedge.dist=/opt/selvedge -cp /opt/selvedge/selvedge.jar:/opt/selvedge/dev/devtools.jar io.selvedge.devtools.DevTools lab "$@"; }
on() { ip netns exec "selv-lab-$1" "${@:2}"; }
END
  echo 'echo ALL HELD' >>"$machine/opt/try"
  mkfs.ext4 -qF -d "$machine" "$work/disk" 3G >/dev/null
  # Told that its time stamp counter is so much faster, the guest has a clock as slow as it is itself: else all its patience runs out.
  local khz=$(awk '/^cpu MHz/ { printf "%d", $4 * 1000 * 5; exit }' /proc/cpuinfo)
  timeout 5400 qemu-system-x86_64 -smp 2 -m 3G -display none -no-reboot -serial stdio -nic none \
    -kernel "$machine"/boot/vmlinuz-* -initrd "$machine"/boot/initrd.img-* -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
    -append "root=/dev/vda rw console=ttyS0 loglevel=0 panic=-1 mitigations=off tsc=reliable tsc_early_khz=$khz init=/bin/bash -- /opt/try" </dev/null | sed -u '/Kernel panic/,$d' | tee "$work/console"
  grep -q 'ALL HELD' "$work/console"
}
