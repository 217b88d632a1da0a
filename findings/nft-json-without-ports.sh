#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# nftables 1.0.6: The JSON listing omits the ports of a rule that iptables created.
#
# Two rules for different ports are identical in the output of "nft -j list", which exits with 0. The plain
# listing shows the ports. A program therefore cannot compare or restore such rules from their JSON.
#
# > tcp dport { 80, 443 }
# > tcp dport { 25, 587 }
# > {"xt": {"type": "match", "name": "multiport"}}
# > {"xt": {"type": "match", "name": "multiport"}}
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download nftables=1.0.6* libnftables1=1.0.6* iptables=1.8.9* \
  libnftnl11 libxtables12 libip{4,6}tc2 libnetfilter-conntrack3 libnfnetlink0 \
  libedit2 libbsd0 libmd0 libgmp10 libjansson4 libmnl0
for package in *.deb; do dpkg -x "$package" .; done

# Runs in separate namespaces, with the temporary directory overlaid on /usr.
unshare --mount --net bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
iptables-nft -A INPUT -p tcp -m multiport --dports 80,443 -j ACCEPT
iptables-nft -A INPUT -p tcp -m multiport --dports 25,587 -j ACCEPT
nft list chain ip filter INPUT 2>/dev/null | grep -o 'tcp dport {.*}'
nft -j list chain ip filter INPUT 2>/dev/null | grep -o '{"xt": {[^}]*}}'
END
diff <(sed -n 's/^# > //p' "$self") seen
