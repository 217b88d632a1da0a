#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# nftables 1.0.6: A NAT rule with an address-and-port map is accepted in the transaction that creates the map,
# but not later.
#
# The ports in the map match any transport protocol ("th dport"). After nft has read the map back from the
# kernel, it rejects the same rule. With "tcp dport" in the type of the map, the rule is accepted but matches
# only TCP, regardless of the protocol in its key.
#
# > together: taken
# > later: conflicting protocols specified: ip vs. th
# > later, typed as TCP: dnat ip to ip daddr . meta l4proto . tcp dport map @pods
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
map() { echo "flush ruleset; add table inet t; add chain inet t c
  add map inet t pods { typeof ip daddr . meta l4proto . th dport : ip daddr . $1 dport; }"; }
rule='add rule inet t c dnat ip to ip daddr . meta l4proto . th dport map @pods'
{ map th; echo "$rule"; } | nft -f - && echo "together: taken"
map th | nft -f -
echo "later: $(nft "$rule" 2>&1 | grep -o 'conflicting.*')"
map tcp | nft -f -
nft "$rule"
echo "later, typed as TCP: $(nft list chain inet t c | grep -o 'dnat.*')"
END
diff <(sed -n 's/^# > //p' "$self") seen
