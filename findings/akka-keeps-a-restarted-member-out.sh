#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Akka 2.8.5: A restarted member cannot rejoin through a data center that has an offline member.
#
# The previous incarnation must be removed before the member can rejoin. If it was the only member of its data
# center, another data center may remove it, but only after all of that data center's members have seen it as
# down. An offline member never does, and is not downed by default. The restarted member retries indefinitely,
# although all running members agree.
#
# > all run: it is in again
# > a member elsewhere is off: it is outside after 40 s
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get \
  -Dartifact=com.typesafe.akka:akka-cluster_2.13:2.8.5

cat >Restart.java <<'END'
import akka.actor.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import com.typesafe.config.ConfigFactory;
import java.util.function.BooleanSupplier;

class Restart {
    static ActorSystem start(int port, String dataCenter, int seed) {
        var settings = """
                akka.actor.provider = cluster
                akka.cluster.seed-nodes = ["akka://fabric@127.0.0.1:%d"]
                akka.cluster.multi-data-center.self-data-center = %s
                akka.remote.artery.canonical { hostname = 127.0.0.1, port = %d }
                akka.coordinated-shutdown.run-by-actor-system-terminate = off
                akka.loglevel = OFF, akka.stdout-loglevel = OFF
                """.formatted(seed, dataCenter, port);
        return ActorSystem.create("fabric",
                ConfigFactory.parseString(settings).withFallback(ConfigFactory.load()));
    }

    static boolean await(int seconds, BooleanSupplier condition) throws InterruptedException {
        for (int i = 0; i < 10 * seconds && !condition.getAsBoolean(); i++) {
            Thread.sleep(100);
        }
        return condition.getAsBoolean();
    }

    public static void main(String[] off) throws Exception {
        var east = start(25540, "east", 25540);
        var neighbour = start(25541, "east", 25540);
        var west = start(25542, "west", 25540);
        for (var system : new ActorSystem[] {east, neighbour, west}) {
            await(60, () -> Cluster.get(system).selfMember().status().equals(MemberStatus.up()));
        }
        if (off.length > 0) {
            neighbour.terminate();
            neighbour.getWhenTerminated().toCompletableFuture().get();
        }
        west.terminate(); // as a crash ends it: it does not leave
        west.getWhenTerminated().toCompletableFuture().get();
        var again = Cluster.get(start(25542, "west", 25540));
        boolean in = await(40, () -> !again.selfMember().status().equals(MemberStatus.removed()));
        System.out.println(in ? "it is in again" : "it is outside after 40 s");
        Runtime.getRuntime().halt(0);
    }
}
END
run() { timeout 180 java -cp "$(find . -name '*.jar' | paste -sd:)" Restart.java "$@" 2> >(grep -v SLF4J >&2); }
{
  echo "all run: $(run)"
  echo "a member elsewhere is off: $(run off)"
} | diff <(sed -n 's/^# > //p' "$self") -
