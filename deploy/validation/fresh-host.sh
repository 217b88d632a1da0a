#!/usr/bin/env bash
# Usage: fresh-host.sh [RELEASE]
# Runs the README's two commands on a minimal Debian system (default: trixie) that has only git and
# this host's package settings, in a fresh clone of HEAD. Then runs the commands that need no root
# as an ordinary user. A release without a JDK 25 package also gets this host's micromamba.
# Requires root and mmdebstrap, and takes about 15 minutes.
set -euo pipefail
cd "$(dirname "$0")/../.."
release=${1-trixie}
work=$(mktemp -dp /var/tmp)
root=$work/root
trap 'rm -rf --one-file-system "$work"' EXIT

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

# Runs a command in the new system, with its own mounts and processes, but this host's network.
inside() {
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  unshare --mount --pid --fork --kill-child sh -ec '
    mount --bind "$0" "$0"
    cd "$0"
    mount -t proc proc proc
    mount -t sysfs sys sys
    mount --rbind /dev dev
    mount -t tmpfs run run
    pivot_root . mnt
    umount -l /mnt
    exec "$@"' "$root" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=/root "${proxy[@]}" \
    bash -c "$1 && exit" # Bash stays process 1, which reaps the daemons that have exited.
}

mapfile -t proxy < <(env | grep -iE '^(https?|no)_proxy=')
mmdebstrap --quiet --variant=minbase --include=git "$release" "$root"
for setting in /etc/hosts /etc/resolv.conf /etc/apt/apt.conf.d/*prox* \
  /usr/local/share/ca-certificates /root/.m2/settings.xml; do
  if [[ -e $setting ]]; then
    cp -RL --parents --remove-destination "$setting" "$root"
  fi
done
if [[ $release != trixie ]]; then
  install -D "$(command -v micromamba)" "$root/usr/local/bin/micromamba"
  inside 'apt-get -qq update && apt-get -qq install -y ca-certificates' >/dev/null
fi
git clone --quiet --no-hardlinks . "$root/selvedge"

inside 'cd /selvedge && ./selvedge demo' | tee "$work/demo.log"
grep -qE 'with (the ESP plugin|kernel ESP)$' "$work/demo.log" || fail "the demo used libipsec"
[[ -e $root/selvedge/target/dist/libstrongswan-selvedge-esp.so ]] || fail "the plugin was not built"
inside 'cd /selvedge && ./selvedge test'

inside 'useradd -m user && git clone -q /selvedge /home/user/selvedge && chown -R user: /home/user'
as_user='cd /home/user/selvedge && runuser -u user --'
if inside "$as_user ./selvedge demo" 2>"$work/demo.log"; then
  fail "the demo ran without root"
fi
grep -F './selvedge test --only unit' "$work/demo.log" || fail "$(<"$work/demo.log")"
inside "$as_user ./selvedge simulate"
inside "$as_user ./selvedge test --only unit"
echo "ALL CHECKS PASSED"
