# Shared functions of the validation scripts. Set $name to the name of the lab before sourcing this file. Requires root.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
root=/run/selvedge-lab/$name
lab() { ./selvedge lab --lab "$name" "$@"; }
on() { nsenter --net="/run/netns/selv-$name-$1" "${@:2}"; }
step() { printf '%4d s  %s\n' $SECONDS "$*"; }
fail() { step "FAILED: $*"; exit 1; }
await() { local until=$((SECONDS + 300)); until "$@" 2>/dev/null; do [ $SECONDS -lt $until ] || fail "$*"; sleep "${pause-1}"; done; }
address() { on "$1" ip -4 -o address show eth0 | grep -oP 'inet \K[0-9.]+'; }
status() { echo status | socat -t5 - "UNIX-CONNECT:$root/nodes/$1/data/node.sock"; }
healthy() { for each in "$@"; do [[ "$(status "$each" | jq -r .health)" = healthy ]] || return; done; }
no_relay() { [[ "$(lab status)" != *relay* ]]; }

# Builds a commit, unless its build is cached, and prints the directory of the build.
build_of() {
  local directory="${XDG_CACHE_HOME:-$HOME/.cache}/selvedge/release-$(git rev-parse --short=8 "$1")"
  [ -e "$directory/selvedge" ] || { mkdir -p "$directory" && git archive "$1" | tar -x -C "$directory"; }
  "$directory/selvedge" build >/dev/null || return
  echo "$directory"
}

pingers=()
ping_from() {
  nsenter --net="/run/netns/selv-$name-$1" ping -n -i 0.05 "$(address "$2")" >"$root/$1-$2.ping" &
  pingers+=($!)
}
assert_no_ping_lost() { # ignores the last pings, which may still be in flight
  kill -INT "${pingers[@]}"; wait "${pingers[@]}" || true; pingers=()
  for each in "$root"/*.ping; do
    awk -F'[= ]' -v flow="${each##*/}" '/bytes from/ { n++; if ($6 > last) last = $6 } /transmitted/ { sent = $1 }
      END { printf "        %s: %d of %d lost\n", flow, last - n, sent; exit !n || last != n || sent - last > 2 }' "$each" || fail "pings were lost"
    rm "$each"
  done
}

type jq >/dev/null || apt-get install -qq -y jq >/dev/null
[ ! -e "$root" ] || { echo "lab '$name' already exists; remove it with: ./selvedge lab --lab $name down" >&2; exit 2; }
trap '[ -n "${KEEP-}" ] || lab down >/dev/null' EXIT
