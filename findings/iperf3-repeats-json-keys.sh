#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# iperf 3.12: With parallel TCP streams, the JSON output repeats keys within one object.
#
# The object "start" gets three keys about socket buffers once for each stream. A parser that rejects
# duplicate keys therefore reads the result of one stream, but fails as soon as --parallel is added.
#
# > 1 stream: no repeated keys
# > 4 streams: rcvbuf_actual 4 times, sndbuf_actual 4 times, sock_bufsize 4 times
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download {iperf3,libiperf0}=3.12-1+deb12u2 libsctp1
for package in *.deb; do dpkg -x "$package" .; done
cat >repeated.py <<'END'
import collections, json, sys
found = []
def check(pairs):
    found.extend(f"{key} {n} times" for key, n in collections.Counter(k for k, _ in pairs).items() if n > 1)
json.load(sys.stdin, object_pairs_hook=check)
print(", ".join(sorted(found)) or "no repeated keys")
END

unshare --mount --net --pid --fork --kill-child --mount-proc bash -euo pipefail >seen <<'END'
export LD_LIBRARY_PATH=$(echo "$PWD"/usr/lib/*-linux-gnu)
ip link set lo up
usr/bin/iperf3 --server >/dev/null &
run() { sleep 1; usr/bin/iperf3 --client 127.0.0.1 --json --time 1 --bitrate 1M --parallel "$1" | python3 repeated.py; }
echo "1 stream: $(run 1)"
echo "4 streams: $(run 4)"
END
diff <(sed -n 's/^# > //p' "$self") seen
