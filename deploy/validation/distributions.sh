#!/usr/bin/env bash
# Tests the Debian package in fresh roots of Debian 12, Debian 13 and Ubuntu 24.04. Installs it, runs the demo with that
# release's strongSwan, nftables and iproute2, and checks that removal leaves no files. Then runs one fabric with all three
# strongSwan versions. Takes about 15 minutes. To test fewer releases, pass any of: bookworm, trixie, noble.
name=mixed && . "$(dirname "$0")/common.sh"
releases=("$@") work="$(mktemp -dp /var/tmp)"
[ $# -gt 0 ] || releases=(bookworm trixie noble)
trap 'lab down >/dev/null; rm -rf --one-file-system "$work"' EXIT

run_in_root() { # RELEASE COMMAND...: runs the command in that root, with new mount, PID and network namespaces
  unshare --mount --net --pid --fork sh -ec 'mount --bind "$0" "$0"; cd "$0"
    mount -t proc proc proc; mount -t sysfs sys sys; mount --rbind /dev dev; mount -t tmpfs run run; ip link set lo up
    mkdir -p old; pivot_root . old; umount -l /old; exec env -i PATH=/usr/sbin:/usr/bin "$@"' "$work/$1" "${@:2}"
}

type mmdebstrap >/dev/null || apt-get install -qq -y --no-install-recommends mmdebstrap >/dev/null
[[ "${releases[*]}" != *noble* ]] || [ -e /usr/share/keyrings/ubuntu-archive-keyring.gpg ] ||
  apt-get install -qq -y ubuntu-keyring >/dev/null || fail "noble needs the package ubuntu-keyring, which Debian 12 lacks; install it, or test only bookworm and trixie"
./selvedge package >/dev/null
package=(target/package/selvedge_*.deb)
needs="$(dpkg-deb -f "$package" Depends Recommends | cut -d: -f2 | tr -d ' ' | paste -sd,)"
needs+=,iputils-ping,socat,conntrack,iptables,bind9-dnsutils # for the demo
dist=/usr/lib/selvedge/dist
[[ ! "$(dpkg-deb -c "$package")" =~ [/-](devtools|lab|simulator)[-.] ]] || fail "the package contains developer tools"

for release in "${releases[@]}"; do
  components=main && [ "$release" != noble ] || components=main,universe
  mmdebstrap --quiet --variant=minbase --components=$components --include="$needs,perl,man-db" "$release" "$work/$release"
  cp "$package" "$work/$release/selvedge.deb"
  run_in_root "$release" dpkg -i /selvedge.deb >"$work/log" 2>&1 && [ -e "$work/$release/usr/lib/selvedge/dist/node.jsa" ] || fail "$(<"$work/log")"
  [[ "$(run_in_root "$release" man selvedge-node-install)" = *EXAMPLES* ]] || fail "no man page"
  # The package has no demo, so the checkout's developer tools run it on the installed JVM and jars.
  cp -r target/dist/dev "$work/$release$dist" && cp -r examples/demo "$work/$release/demo"
  run_in_root "$release" $dist/../java/bin/java @$dist/cli.jvmoptions -Dselvedge.dist=$dist -cp $dist/selvedge.jar:$dist/dev/devtools.jar \
    io.selvedge.devtools.DevTools demo -f /demo --cut-seconds 20 >"$work/log" 2>&1 || fail "$(tail -n 40 "$work/log")"
  rm -r "$work/$release$dist/dev"
  run_in_root "$release" dpkg -r selvedge >/dev/null
  [ ! -e "$work/$release/usr/lib/selvedge" ] || fail "$(find "$work/$release/usr/lib/selvedge")"
  step "$release: the demo passed with strongSwan $(run_in_root "$release" dpkg-query -Wf '${Version}' charon-systemd)"
done

lab up -f examples/demo >/dev/null
turn=0
for node in edge1 edge2 edge3 edge4; do
  release=${releases[++turn % ${#releases[@]}]}
  printf '#!/bin/sh\nexec unshare --mount sh -c "%s"\n' \
    "mount --bind $work/$release/usr /usr && exec /usr/sbin/charon-systemd" >"$work/$node"
  chmod +x "$work/$node"
  echo "-Dselvedge.node.ipsec.charon=$work/$node" >"$root/nodes/$node/pod.jvmoptions"
  lab reboot $node >/dev/null
done
await healthy cloud1 edge{1,2,3,4}; await no_relay
for node in cloud1 edge{1,2,3,4}; do
  echo "        $node: $(./selvedge swanctl --config "$root/nodes/$node/node.conf" -- --version --daemon)"
done
ping_from edge1-a edge2-a; ping_from edge2-a edge4-a; ping_from edge3-a edge4-a; ping_from edge1-a cloud1-a
sleep 5; assert_no_ping_lost
step "ALL CHECKS PASSED"
