#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Linux 6.1: An ESP packet is routed by the DSCP of its inner header, even if the SA does not copy that DSCP.
#
# A routing rule for the tunnel's outer address thus matches a TOS that no outer packet has. The sender of the inner
# packet can select that rule. The script needs a kernel with ESP and XFRM interfaces, such as Debian 12's.
#
# > no rule,  inner TOS 0x14: ESP packets with TOS 0: 1
# > tos rule, inner TOS 0x00: ESP packets with TOS 0: 2
# > tos rule, inner TOS 0x14: ESP packets with TOS 0: 2
set -euo pipefail
self=$(realpath "$0")

diff <(sed -n 's/^# > //p' "$self") <(unshare --net bash -euo pipefail <<'END'
ip -batch - <<IP
link set lo up
link add wan up type veth peer other
link set other up
address add 192.0.2.1/24 dev wan
link add tunnel up type xfrm if_id 7
address add 10.0.0.1/24 dev tunnel
xfrm state add src 192.0.2.1 dst 192.0.2.2 proto esp spi 1 mode tunnel if_id 7 \
  aead rfc4106(gcm(aes)) 0x$(printf %040d 1) 128 extra-flag dont-encap-dscp
xfrm policy add dst 10.0.0.2 dir out if_id 7 tmpl src 192.0.2.1 dst 192.0.2.2 proto esp mode tunnel
IP
nft 'table ip t { chain c { type filter hook postrouting priority 0; ip protocol esp ip dscp 0 counter; }; }'
send() {
  ping -c 1 -W 0.2 -Q "$2" 10.0.0.2 &>/dev/null || true
  printf '%-9s inner TOS %s: ESP packets with TOS 0: %s\n' "$1" "$2" "$(nft list table t | grep -oP 'packets \K\d+')"
}
send "no rule," 0x14
ip rule add from 192.0.2.1 tos 0x14 unreachable
send "tos rule," 0x00
send "tos rule," 0x14
END
)
