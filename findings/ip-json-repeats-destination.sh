#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# iproute2 6.1.0: For a route with IP encapsulation, ip -j prints the key "dst" twice in one object.
#
# The first value is the route's prefix, and the second is the tunnel's endpoint. A JSON parser that keeps the last
# value, such as Python's, reports a host route to the endpoint. The selector "to PREFIX" still finds the route.
#
# > keys: dst encap id src dst ttl tos dev scope flags
# > parsed destination of the route to 198.51.100.0/24: 192.0.2.7
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get -qq -o APT::Sandbox::User=root download iproute2=6.1.0-3
dpkg -x iproute2_*.deb .

unshare --net bash -euo pipefail >route.json <<'END'
ip=$(find . -path '*bin/ip' -type f)
"$ip" link add overlay up type vxlan dstport 4789 external
"$ip" route add 198.51.100.0/24 encap ip id 1 dst 192.0.2.7 dev overlay
"$ip" -j route show to 198.51.100.0/24
END
python3 >seen <<'END'
import json
text = open('route.json').read()
print('keys:', *(key for key, _ in json.loads(text, object_pairs_hook=list)[0]))
print('parsed destination of the route to 198.51.100.0/24:', json.loads(text)[0]['dst'])
END
diff <(sed -n 's/^# > //p' "$self") seen
