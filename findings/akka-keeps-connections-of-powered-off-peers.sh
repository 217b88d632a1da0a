#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Akka 2.8.5: Artery keeps the inbound TCP connections of a peer that has lost power.
#
# Only the sender closes an idle connection. The receiver never writes to it and does not enable TCP keepalives,
# so it does not notice that the peer is gone, even after the idle, quarantine and removal timeouts have passed.
# Each power failure of a peer leaves two sockets open. Requires root, nft and ss.
#
# > after the message: 2 inbound connections, 0 with a keepalive timer
# > 20 s after the power failure: 2 inbound connections, 0 with a keepalive timer
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get -Dartifact=com.typesafe.akka:akka-remote_2.13:2.8.5

cat >Node.java <<'END'
import akka.actor.*;
import com.typesafe.config.ConfigFactory;

class Node {
    public static void main(String[] ports) {
        var system = ActorSystem.create("node", ConfigFactory.parseString("""
                akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
                akka.remote.artery {
                  canonical { hostname = 127.0.0.1, port = %s }
                  advanced {
                    stop-idle-outbound-after = 5s
                    quarantine-idle-outbound-after = 6s
                    stop-quarantined-after-idle = 1s
                    remove-quarantined-association-after = 2s
                  }
                }""".formatted(ports[0])).withFallback(ConfigFactory.load()));
        if (ports.length > 1) {
            system.actorSelection("akka://node@127.0.0.1:" + ports[1] + "/user/any").tell("hello", null);
        }
    }
}
END
CLASSPATH=.:$(find . -name '*.jar' | grep -E 'typesafe|scala|agrona|reactive-streams' | paste -sd:)
export CLASSPATH
javac Node.java

unshare --net --pid --fork --mount-proc timeout 120 bash -e <<'END' | diff <(sed -n 's/^# > //p' "$self") -
inbound() { ss -HtnoO state established sport = :2551; }
report() { echo "$1: $(inbound | wc -l) inbound connections, $(inbound | grep -c keepalive) with a keepalive timer"; }
ip link set lo up
java Node 2551 >/dev/null &
until ss -Hltn sport = :2551 | grep -q .; do sleep 0.2; done
java Node 2552 2551 >/dev/null &
until [ "$(inbound | wc -l)" = 2 ]; do sleep 0.2; done
report "after the message"
nft 'table ip off { chain input { type filter hook input priority 0; policy drop; }; }'
disown
kill -9 $!
sleep 1
ss --kill -Htn '( dport = :2551 or sport = :2552 )' >/dev/null
nft delete table ip off
sleep 20
report "20 s after the power failure"
END
