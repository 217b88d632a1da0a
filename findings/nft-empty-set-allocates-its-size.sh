#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# nftables 1.0.6 on Linux 7.3: An empty dynamic set of size 65535 uses 2 MiB of kernel memory, and one of size 65536
# uses almost none.
#
# The manual describes "size" as the maximum number of elements. The memory of an empty set follows that size modulo
# 65536, however, so raising the limit by one removes the cost. A garbage collector also scans the empty hash table
# every second. The figures are averages of 100 sets, rounded to half a mebibyte.
#
# > size 16384: 512 KiB
# > size 65535: 2048 KiB
# > size 65536: 0 KiB
# > size 81920: 512 KiB
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download nftables=1.0.6* libnftables1=1.0.6* \
  libnftnl11 libxtables12 libedit2 libbsd0 libmd0 libgmp10 libjansson4 libmnl0
for package in *.deb; do dpkg -x "$package" .; done

# Runs in separate namespaces, with the temporary directory overlaid on /usr.
unshare --mount --net bash -eu >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
used() { awk '/^(VmallocUsed|SUnreclaim)/ { sum += $2 } END { print sum }' /proc/meminfo; }
nft add table inet t
for size in 16384 65535 65536 81920; do
  before=$(used)
  for i in $(seq 100); do echo "add set inet t s${size}_$i { type ipv4_addr; flags dynamic; size $size; }"; done | nft -f -
  echo "size $size: $(((($(used) - before) / 100 + 256) / 512 * 512)) KiB"
done
END
diff <(sed -n 's/^# > //p' "$self") seen
