#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# nftables 1.0.6: while a program owns a table, what 'nft list ruleset' prints cannot be loaded back.
#
# A table with the flag "owner" outlives 'nft flush ruleset', which is what a daemon wants of it. But it
# is listed like any other, only its owner may write to it, and a file is one transaction: so none of the
# other tables is restored either, until that program has ended.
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

# In namespaces of its own, where the folder lies over /usr.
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
