# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Creates a Debian 12 VM image with this build, for tests that need kernel features that the host lacks.
# The root directory of the VM is $guest.
: "${JAVA_HOME:?must be set to the JDK 25 for the nodes}"
work=$(mktemp -dp /var/tmp) guest=$work/guest
trap 'rm -rf "$work"' EXIT

type qemu-system-x86_64 mmdebstrap >/dev/null 2>&1 ||
  apt-get install -qq -y --no-install-recommends qemu-system-x86 mmdebstrap >/dev/null
./selvedge build
mmdebstrap --quiet --variant=minbase --include=linux-image-cloud-amd64,nftables,iptables,iproute2,iputils-ping,fping,procps,socat \
  --include=charon-systemd,libcharon-extra-plugins,libstrongswan-standard-plugins,containernetworking-plugins bookworm "$guest"
cp -a target/dist "$guest/opt/selvedge"
cp "$(node-runtime/esp-plugin/build)" "$guest/opt/selvedge"
cp -a "$JAVA_HOME/" "$guest/opt/java"

in_guest() { # boots the VM and runs the script from standard input; fails if any command fails
  cat - /dev/fd/3 3<&0 <<'END' >"$guest/opt/try"
export PATH=/usr/sbin:/usr/bin
set -e
mount -o remount,exec /run # the lab keeps CNI plugins there
java() { /opt/java/bin/java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --sun-misc-unsafe-memory-access=allow "$@"; }
lab() { java -Dselvedge.dist=/opt/selvedge -cp /opt/selvedge/selvedge.jar:/opt/selvedge/dev/devtools.jar io.selvedge.devtools.DevTools lab "$@"; }
on() { ip netns exec "selv-lab-$1" "${@:2}"; }
END
  echo 'echo ALL CHECKS PASSED' >>"$guest/opt/try"
  mkfs.ext4 -qF -d "$guest" "$work/disk" 3G >/dev/null
  # Overstating the TSC frequency slows the guest's clock to match the emulation. Otherwise its timeouts would expire.
  local khz=$(awk '/^cpu MHz/ { printf "%d", $4 * 1000 * 5; exit }' /proc/cpuinfo)
  timeout 5400 qemu-system-x86_64 -smp 2 -m 3G -display none -no-reboot -serial stdio -nic none \
    -kernel "$guest"/boot/vmlinuz-* -initrd "$guest"/boot/initrd.img-* -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
    -append "root=/dev/vda rw console=ttyS0 loglevel=0 panic=-1 mitigations=off tsc=reliable tsc_early_khz=$khz init=/bin/bash -- /opt/try" </dev/null | sed -u '/Kernel panic/,$d' | tee "$work/console"
  grep -q 'ALL CHECKS PASSED' "$work/console"
}
