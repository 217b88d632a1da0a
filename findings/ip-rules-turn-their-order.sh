#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# iproute2 6.1.0: If a rule with priority 1 exists, rules added without a priority are evaluated in the opposite
# order.
#
# A rule without a priority gets the number below that of the first rule after the kernel's own. The later of
# two rules is therefore evaluated first, which wg-quick relies on. No priority is below 0, and rules with equal
# priority are evaluated in insertion order. A program that uses priority 1 thus reverses the rules that others
# add later.
#
# > beside priority 100: 98 second, 99 first, 100 other
# > beside priority 1: 0 first, 0 second, 1 other
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download iproute2=6.1.0-3
dpkg -x iproute2_*.deb .

for priority in 100 1; do
  unshare --net bash -euo pipefail -s "$priority" <<'END'
ip=$(find . -path '*bin/ip' -type f)
"$ip" rule add iif other lookup 7 priority "$1"
"$ip" rule add iif first lookup 7
"$ip" rule add iif second lookup 7
echo "beside priority $1: $("$ip" rule | awk '/ iif / { printf "%s%d %s", comma, $1, $5; comma = ", " }')"
END
done >seen
diff <(sed -n 's/^# > //p' "$self") seen
