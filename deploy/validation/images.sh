#!/usr/bin/env bash
# Usage: images.sh [DIRECTORY]
# Checks that two clones of HEAD in different directories build identical images for both architectures, and that the
# programs in the arm64 images run in an emulator, including a tunnel to the amd64 IKE daemon. Takes about ten minutes.
# With a DIRECTORY such as target/images, only runs the programs of those images.
set -euo pipefail
cd "$(dirname "$0")/../.."
work="$(mktemp -dp /var/tmp)"
trap 'rm -rf "$work"' EXIT
type qemu-aarch64-static jq >/dev/null || apt-get install -qq -y --no-install-recommends qemu-user-static jq >/dev/null

images=${1-$work/one/target/images}
if [ $# = 0 ]; then
  for clone in one another/two; do
    git clone -q . "$work/$clone" && "$work/$clone/selvedge" images --no-archive
    rm -rf "${XDG_CACHE_HOME:-$HOME/.cache}"/selvedge/debian-13/*/java # forces the Java runtime to be linked again
  done
  diff -r "$work"/{one,another/two}/target/images
  echo "the two builds are equal, byte for byte"
fi

for arch in amd64 arm64; do
  mkdir -p "$work/$arch"/{dev,proc,run}
  for image in edge strongswan; do
    blob() { tar -xOf "$images/selvedge-$image.tar" "${1/sha256:/blobs/sha256/}"; }
    manifest="$(blob "$(blob index.json | jq -r '.manifests[0].digest')" | jq -r ".manifests[] | select(.platform.architecture == \"$arch\").digest")"
    for layer in $(blob "$manifest" | jq -r '.layers[].digest'); do blob "$layer" | tar -xz --warning=no-unknown-keyword -C "$work/$arch"; done
  done
done
cp "$(command -v qemu-aarch64-static)" "$work/arm64/qemu"
arm() { unshare --mount --pid --fork --root="$work/arm64" --mount-proc /qemu -E LD_LIBRARY_PATH=/usr/lib/ipsec "$@"; }
arm /usr/lib/selvedge/java/bin/java @/usr/lib/selvedge/dist/cli.jvmoptions -cp /usr/lib/selvedge/dist/edge.jar io.selvedge.cli.node.NodeMain version
arm /lib/ld-linux-aarch64.so.1 --list /usr/bin/nft >/dev/null # the emulator has no netfilter
arm /usr/bin/ip -V
arm /usr/lib/cni/bridge
unshare --mount --net --pid --fork --mount-proc deploy/validation/tunnel.sh "$work"
