#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: The daemon changes net.core.xfrm_acq_expires and does not restore it on exit.
#
# This happens even without any connection, with ESP in userspace and after a clean shutdown. The value is
# derived from the retransmission settings.
#
# > before   30
# > running  165
# > stopped  165
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins,libcharon-extra-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done

unshare --mount --net --pid --fork --kill-child bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
tell() { printf '%-8s %s\n' "$1" "$(cat /proc/sys/net/core/xfrm_acq_expires)"; }
printf '%s\n' 'charon {' 'load = random nonce openssl kdf hmac sha2 kernel-libipsec kernel-netlink socket-default vici' \
  "plugins { vici { socket = unix://$PWD/vici } }" '}' >conf
tell before
STRONGSWAN_CONF=conf charon-systemd &>log &
until [ -S vici ] && ip rule | grep -q 220; do sleep 0.1; done
tell running
until ! kill $! 2>/dev/null; do sleep 0.5; done
tell stopped
END
diff <(sed -n 's/^# > //p' "$self") seen
