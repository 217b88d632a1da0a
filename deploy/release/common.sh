# shellcheck shell=bash
# Shared functions of the scripts that build the files of a release.
set -euo pipefail
shopt -s inherit_errexit
umask 022
export LC_ALL=C.UTF-8
checkout="$(readlink -f "${BASH_SOURCE[0]%/*}/../..")" dist=$checkout/target/dist

log() { echo "selvedge: $*" >&2; }
die() { log "$*"; exit 2; }

# Usage: class_path NAME. Prints the jars that the manifest of target/dist/NAME.jar lists.
class_path() { unzip -p "$dist/$1.jar" META-INF/MANIFEST.MF | tr -d '\r\n ' | grep -oP 'lib/[^/]+?\.jar' | sort -u; }

# Usage: write_manuals SHARE ZSH_DIRECTORY SELVEDGE... Writes the man pages and the shell completions below SHARE.
write_manuals() {
  local shell to sources
  for shell in bash zsh fish; do
    case $shell in
      bash) to=bash-completion/completions/selvedge ;;
      zsh) to=zsh/$2/_selvedge ;;
      fish) to=fish/vendor_completions.d/selvedge.fish ;;
    esac
    "${@:3}" completion $shell | install -Dm644 /dev/stdin "$1/$to"
  done
  sources="$(mktemp -d)"
  "$checkout/mvnw" -q -B -f "$checkout/deploy" -Pman -Dman.sources="$sources" -Dman.directory="$1/man/man1" >&2
  rm -r "$sources"
}

# Usage: write_tar FILE DIRECTORY. The same content always produces the same bytes.
write_tar() {
  tar --create --format=ustar --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
    --mtime="$(grep -oP '<project.build.outputTimestamp>\K[^<]+' "$checkout/pom.xml")" -C "${2%/*}" "${2##*/}" | gzip -n >"$1.partial"
  mv "$1.partial" "$1"
}
