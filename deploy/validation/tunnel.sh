#!/usr/bin/env bash
# Usage: tunnel.sh DIRECTORY
# Connects the IKE daemons of the images in DIRECTORY/amd64 and DIRECTORY/arm64, with the ML-KEM and ESP plugins, and sends
# pings through the tunnel. images.sh runs this script in new mount, network and PID namespaces.
set -euo pipefail
work=$1
fail() { tail -n 40 "$work"/*/run/log; echo "FAILED: $*"; exit 1; }
inside() { # ARCH PROGRAM ARGUMENT...: runs a program of the IKE daemon
  local emulator=()
  [ "$1" = amd64 ] || emulator=(/qemu)
  LD_LIBRARY_PATH=/usr/lib/ipsec STRONGSWAN_CONF=/run/strongswan.conf SWANCTL_DIR=/run \
    nsenter --net="/run/netns/$1" chroot "$work/$1" "${emulator[@]}" "/usr/lib/ipsec/$2" "${@:3}"
}

start() { # ARCH OWN_NUMBER PEER_NUMBER
  local root=$work/$1
  ip -n "$1" -batch <(printf '%s\n' "address add 192.0.2.$2/24 dev link$2" "address add 10.0.0.$2 dev lo" "link set link$2 up" "link set lo up")
  mount --rbind /dev "$root/dev" && mount -t proc proc "$root/proc"
  cat >"$root/run/strongswan.conf" <<END
swanctl {
  load = random
  socket = unix:///run/vici
}
charon {
  load = random nonce openssl drbg ml selvedge-esp! kernel-netlink vici
  plugins { vici { socket = unix:///run/vici
  } }
  filelog { main { path = /run/log
    flush_line = yes
  } }
}
END
  cat >"$root/run/swanctl.conf" <<END
connections { test {
  remote_addrs = 192.0.2.$3
  proposals = aes256gcm16-prfsha256-x25519-ke1_mlkem768
  encap = yes
  local { auth = psk
  }
  remote { auth = psk
  }
  children { test {
    local_ts = 10.0.0.$2
    remote_ts = 10.0.0.$3
    esp_proposals = aes256gcm16
  } }
} }
secrets { ike { secret = test
} }
END
  inside "$1" charon-systemd &
  for _ in $(seq 60); do [ -e "$root/run/vici" ] || sleep 1; done
  mkdir -p "$root"/run/{x509,x509ca,x509ocsp,x509aa,x509ac,x509crl,pubkey,private,rsa,ecdsa,pkcs8,pkcs12}
  inside "$1" swanctl --load-all >/dev/null || fail "failed to configure the $1 daemon"
}

mount -t tmpfs run /run
ip netns add amd64 && ip netns add arm64
ip link add link1 netns amd64 type veth peer link2 netns arm64
start amd64 1 2
start arm64 2 1
inside arm64 swanctl --initiate --child test --timeout 60 >/dev/null || fail "the tunnel was not established"
ip -n arm64 route add 10.0.0.1 dev ipsec0 # The emulator does not pass the daemon's routing rule to the kernel.
for size in 56 1300; do
  [[ "$(nsenter --net=/run/netns/amd64 ping -q -c 20 -i 0.05 -s $size -I 10.0.0.1 10.0.0.2)" = *" 0% packet loss"* ]] || fail "pings were lost"
done
inside arm64 swanctl --list-sas
echo "the arm64 and amd64 daemons exchanged pings through the ESP plugin"
