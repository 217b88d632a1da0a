#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# nftables 1.0.6: While a program owns a table, a listing of the ruleset cannot be loaded again.
#
# A table with the flag "owner" survives "nft flush ruleset", as a daemon would want. However, it is listed like
# any other table, only its owner may write to it, and a file is loaded in one transaction. No table can
# therefore be restored until that program exits.
#
# > while the owner runs: Operation not permitted
# > tables: held
# > after its end: loaded
# > tables: other
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download nftables=1.0.6* libnftables1=1.0.6* \
  libnftnl11 libxtables12 libedit2 libbsd0 libmd0 libgmp10 libjansson4 libmnl0
for package in *.deb; do dpkg -x "$package" .; done

# Runs in separate namespaces, with the temporary directory overlaid on /usr.
unshare --mount --net bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
restore() {
  nft flush ruleset
  echo "$1: $(nft -f saved 2>&1 | grep -o 'Operation.*' || true)" | sed 's/: $/: loaded/'
  echo "tables:" $(nft list tables | cut -d ' ' -f 3)
}
nft add table inet other
exec 3> >(HOME=$PWD exec nft -i >/dev/null)
owner=$!
echo 'add table inet held { flags owner; }' >&3
timeout 10 bash -c 'until nft list tables | grep held >/dev/null; do :; done'
nft list ruleset >saved
restore 'while the owner runs'
exec 3>&-
wait $owner
restore 'after its end'
END
diff <(sed -n 's/^# > //p' "$self") seen
