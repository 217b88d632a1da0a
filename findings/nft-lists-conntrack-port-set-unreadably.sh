#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# nftables 1.0.6: A rule that compares a conntrack port with a set is listed in a form that nft rejects.
#
# The rule is accepted, and the same rule with a single port is listed correctly. One such rule makes the output of
# "nft list ruleset" useless as a backup of the whole firewall.
#
# > meta l4proto udp ct reply proto-src 53 accept
# > meta l4proto udp ct reply proto-src { 0x35 [invalid type], 0x41e [invalid type] } accept
# > the listing cannot be loaded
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
nft 'add table inet t; add chain inet t c'
for ports in 53 '{ 53, 1054 }'; do nft "add rule inet t c meta l4proto udp ct reply proto-src $ports accept"; done
nft list ruleset >listing
grep -o 'meta.*' listing
nft --check -f listing 2>/dev/null || echo "the listing cannot be loaded"
END
diff <(sed -n 's/^# > //p' "$self") seen
