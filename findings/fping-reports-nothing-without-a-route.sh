#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# fping 5.1: In loop mode, a probe that cannot be sent is not reported, not even as lost.
#
# While an address does not respond, fping prints "timed out" for each probe. When the route to the address is
# removed, the loop continues but prints nothing on either output. A caller that counts lost probes sees none,
# and assumes that the state of the address is unchanged.
#
# > while nobody answers: timed out
# > without a route: 0 lines
# > with a route again: timed out
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download fping=5.1-1
dpkg -x fping_*.deb .

unshare --mount --net --pid --fork --kill-child --mount-proc bash -euo pipefail >seen <<'END'
said() { sleep 0.3; : >lines; sleep 1; grep -o 'timed out' lines | sort -u; } # prints only the new output
ip link add silent type bridge
ip link set silent up
ip address add 192.0.2.1/24 dev silent
ip neighbour add 198.51.100.7 lladdr 02:00:00:00:00:01 dev silent # a host that does not exist
ip route add 198.51.100.0/24 dev silent
usr/bin/fping --loop --period=100 --timeout=50 198.51.100.7 >>lines 2>&1 &
echo "while nobody answers: $(said)"
ip route del 198.51.100.0/24
sleep 0.3
: >lines
sleep 1
echo "without a route: $(wc -l <lines) lines"
ip route add 198.51.100.0/24 dev silent
echo "with a route again: $(said)"
END
diff <(sed -n 's/^# > //p' "$self") seen
