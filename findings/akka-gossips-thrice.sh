#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Akka 2.8.5: With more than one data center, members gossip three times as often as configured.
#
# Two extra rounds per "gossip-interval" are meant to speed up convergence. With several data centers they never
# stop, even in an idle cluster. On a metered link or a small CPU, configure three times the intended interval.
# This script uses the default of one second.
#
# > one data center: 1 a second
# > two data centers: 3 a second
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get \
  -Dartifact=com.typesafe.akka:akka-cluster_2.13:2.8.5

cat >Pair.java <<'END'
import akka.actor.ActorSystem;
import com.typesafe.config.ConfigFactory;

class Pair {
    static void start(int port, String dataCenter, String level) {
        var settings = """
                akka.actor.provider = cluster
                akka.cluster.seed-nodes = ["akka://fabric@127.0.0.1:25530"]
                akka.cluster.multi-data-center.self-data-center = %s
                akka.remote.artery { canonical { hostname = 127.0.0.1, port = %d }, log-received-messages = on }
                akka.loglevel = %s, akka.stdout-loglevel = OFF
                """.formatted(dataCenter, port, level);
        ActorSystem.create("fabric",
                ConfigFactory.parseString(settings).withFallback(ConfigFactory.load()));
    }

    public static void main(String[] dataCenters) throws InterruptedException {
        start(25530, dataCenters[0], "OFF");
        start(25531, dataCenters[1], "DEBUG");
        Thread.sleep(15_000); // both are Up, and have seen that
        System.out.println("calm");
        Thread.sleep(20_000);
        Runtime.getRuntime().halt(0);
    }
}
END
rounds() {
  timeout 60 java -cp "$(find . -name '*.jar' | paste -sd:)" Pair.java "$@" 2> >(grep -v SLF4J >&2) |
    awk '/^calm$/ { calm = 1 } calm && /GossipStatus\(/ { heard++ } END { printf "%.0f a second\n", heard / 20 }'
}
{
  echo "one data center: $(rounds east east)"
  echo "two data centers: $(rounds east west)"
} | diff <(sed -n 's/^# > //p' "$self") -
