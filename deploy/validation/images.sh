#!/usr/bin/env bash
# Checks that two clones of HEAD in different directories build identical images for both architectures, and that the
# programs in the arm64 images run in an emulator. Takes about ten minutes.
set -euo pipefail
cd "$(dirname "$0")/../.."
work="$(mktemp -dp /var/tmp)"
trap 'rm -rf "$work"' EXIT
type qemu-aarch64-static jq >/dev/null || apt-get install -qq -y --no-install-recommends qemu-user-static jq >/dev/null

for clone in one another/two; do
  git clone -q . "$work/$clone" && "$work/$clone/selvedge" images --no-archive
  rm -rf "${XDG_CACHE_HOME:-$HOME/.cache}"/selvedge/debian-13/*/java # forces the Java runtime to be linked again
done
diff -r "$work"/{one,another/two}/target/images
echo "the two builds are equal, byte for byte"

mkdir "$work/root" && cp "$(command -v qemu-aarch64-static)" "$work/root/qemu"
for image in edge strongswan; do
  blob() { tar -xOf "$work/one/target/images/selvedge-$image.tar" "${1/sha256:/blobs/sha256/}"; }
  manifest="$(blob "$(blob index.json | jq -r '.manifests[0].digest')" | jq -r '.manifests[] | select(.platform.architecture == "arm64").digest')"
  for layer in $(blob "$manifest" | jq -r '.layers[].digest'); do blob "$layer" | tar -xz --warning=no-unknown-keyword -C "$work/root"; done
done
mkdir "$work/root/proc"
arm() { unshare --mount --pid --fork --root="$work/root" --mount-proc /qemu -E LD_LIBRARY_PATH=/usr/lib/ipsec "$@"; }
arm /usr/lib/selvedge/java/bin/java @/usr/lib/selvedge/dist/cli.jvmoptions -cp /usr/lib/selvedge/dist/edge.jar io.selvedge.cli.node.NodeMain version
arm /lib/ld-linux-aarch64.so.1 --list /usr/bin/nft >/dev/null # the emulator has no netfilter
arm /usr/bin/ip -V
arm /lib/ld-linux-aarch64.so.1 --list /usr/lib/ipsec/charon-systemd >/dev/null
for plugin in ml selvedge-esp; do arm /lib/ld-linux-aarch64.so.1 --list /usr/lib/ipsec/plugins/libstrongswan-$plugin.so >/dev/null; done
arm /usr/lib/cni/bridge
