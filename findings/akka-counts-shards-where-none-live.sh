#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Akka 2.8.5: A member that hosts no shards is rejected if its number-of-shards setting differs.
#
# The setting matters only on members with the role in "sharding.role", but the join check ignores roles.
# Changing the number therefore locks out every other member at its next start. The two edges below differ from
# the cloud node in no other setting.
#
# > an edge that says 50 too: Up
# > an edge that says 51: IncompatibleConfigurationDetectedReason
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get \
  -Dartifact=com.typesafe.akka:akka-cluster-sharding-typed_2.13:2.8.5

cat >Join.java <<'END'
import akka.actor.ActorSystem;
import akka.actor.CoordinatedShutdown;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import com.typesafe.config.ConfigFactory;

class Join {
    static String join(String role, int port, int shards) throws InterruptedException {
        var settings = """
                akka.actor.provider = cluster
                akka.cluster.seed-nodes = ["akka://fabric@127.0.0.1:25520"]
                akka.cluster.roles = [%s]
                akka.cluster.sharding { role = cloud, number-of-shards = %d }
                akka.remote.artery.canonical { hostname = 127.0.0.1, port = %d }
                akka.loglevel = OFF, akka.stdout-loglevel = OFF
                """.formatted(role, shards, port);
        var system = ActorSystem.create("fabric",
                ConfigFactory.parseString(settings).withFallback(ConfigFactory.load()));
        while (!system.whenTerminated().isCompleted()) {
            if (Cluster.get(system).selfMember().status() == MemberStatus.up()) {
                return "Up";
            }
            Thread.sleep(100);
        }
        return CoordinatedShutdown.get(system).getShutdownReason().get().toString();
    }

    public static void main(String[] arguments) throws InterruptedException {
        join("cloud", 25520, 50);
        System.out.println("an edge that says 50 too: " + join("edge", 25521, 50));
        System.out.println("an edge that says 51: " + join("edge", 25522, 51));
        System.exit(0);
    }
}
END
timeout 120 java -cp "$(find . -name '*.jar' | paste -sd:)" Join.java 2> >(grep -v SLF4J >&2) |
  diff <(sed -n 's/^# > //p' "$self") -
