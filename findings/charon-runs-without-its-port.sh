#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# strongSwan 5.9.8: A daemon whose UDP port 500 is in use starts normally, but is never reachable.
#
# Another program, such as a second IKE daemon, has bound the IPv4 port. charon binds the IPv6 port and starts.
# Its control socket responds, so checks of the process, the socket or the port number all pass. It does not
# retry when the port becomes free.
#
# > control socket answers: 5.9.8
# > port 500 of IPv4: the other program
# > port 500 of IPv6: charon
# > after the other program has ended: nobody
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m pip install -q --root-user-action=ignore --no-deps --target=. vici==6.0.3
apt-get -qq -o APT::Sandbox::User=root download {libstrongswan,strongswan-libcharon}=5.9.8* \
  {charon-systemd,libstrongswan-standard-plugins}=5.9.8* lib{gmp10,ip4tc2}
for package in *.deb; do dpkg -x "$package" .; done

cat >ask.py <<'END'
import socket, time, vici

def holder(table, other):
    with open(f"/proc/net/{table}") as sockets:
        rows = [line.split() for line in list(sockets)[1:]]
    held = [row[9] for row in rows if row[1].endswith(":01F4")]
    return "nobody" if not held else "the other program" if held == [other] else "charon"

taken = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
taken.bind(("0.0.0.0", 500))
inode = str(__import__("os").fstat(taken.fileno()).st_ino)
open("taken", "w").close()
control = socket.socket(socket.AF_UNIX)
while control.connect_ex("charon.vici"):
    time.sleep(0.1)
print("control socket answers:", vici.Session(control).version()["version"].decode())
print("port 500 of IPv4:", holder("udp", inode))
print("port 500 of IPv6:", holder("udp6", inode))
taken.close()
time.sleep(5)
print("after the other program has ended:", holder("udp", inode))
END

# Runs in a separate network namespace, with the temporary directory overlaid on /usr.
unshare --mount --net --pid --fork --kill-child --mount-proc bash -euo pipefail >seen <<'END'
mount -t overlay -o lowerdir="$PWD/usr:/usr" overlay /usr
ip link set lo up
printf '%s\n' 'charon {' 'load = random nonce openssl kernel-netlink socket-default vici' \
  "plugins { vici { socket = unix://$PWD/charon.vici } }" '}' >charon.conf
python3 ask.py &
until [ -e taken ]; do sleep 0.1; done
STRONGSWAN_CONF=charon.conf charon-systemd &>charon.log &
wait %1
END
diff <(sed -n 's/^# > //p' "$self") seen
