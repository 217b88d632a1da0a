#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# iproute2 6.1.0: For a routing table that never had a route, ip -j prints invalid JSON.
#
# The kernel creates a table with its first route. Before that, ip fails as expected, but has already printed an
# opening bracket. After a route was added and removed, the same command succeeds and prints an empty array.
#
# > before the first route: [ (exit code 2)
# > with one: [{"dst":"198.51.100.0/24","dev":"lo","scope":"link","flags":[]}] (exit code 0)
# > after the last: [] (exit code 0)
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download iproute2=6.1.0-3
dpkg -x iproute2_*.deb .

unshare --net bash -uo pipefail >seen <<'END'
ip=$(find . -path '*bin/ip' -type f)
asked() { local said code; said=$("$ip" -j route show table 219 2>/dev/null); code=$?; echo "$1: ${said% } (exit code $code)"; }
"$ip" link set lo up
asked 'before the first route'
"$ip" route add 198.51.100.0/24 dev lo table 219
asked 'with one'
"$ip" route del 198.51.100.0/24 dev lo table 219
asked 'after the last'
END
diff <(sed -n 's/^# > //p' "$self") seen
