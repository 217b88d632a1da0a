#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Akka 2.8.5: Starting an actor system verifies every signed jar on the class path, even if none of its classes
# is loaded.
#
# Akka reads the manifest of every jar to compare the versions of its own modules, and the JVM verifies a signed
# manifest before returning it. Bouncy Castle's manifest has 8,000 entries, which cost a quarter of a second of
# CPU time on the client compiler. A copy of the jar without signatures avoids this cost.
#
# > Akka alone: 0 signed jars verified, 0 classes of Bouncy Castle loaded
# > beside bcprov: 1 signed jars verified, 0 classes of Bouncy Castle loaded
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
for artifact in com.typesafe.akka:akka-actor_2.13:2.8.5 org.bouncycastle:bcprov-jdk18on:1.84; do
  "${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
    org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get "-Dartifact=$artifact"
done

cat >Start.java <<'END'
import akka.actor.ActorSystem;

class Start {
    public static void main(String[] arguments) {
        ActorSystem.create("empty").terminate();
    }
}
END
alone=$(find . -name '*.jar' -path '*akka*' -o -name '*.jar' -path '*scala*' -o -name 'config-*.jar' | paste -sd:)
javac -cp "$alone" Start.java
start() {
  timeout 60 java -Dakka.loglevel=OFF -Dakka.stdout-loglevel=OFF "-Xlog:class+load:file=$folder/loaded" -cp ".:$2" Start
  echo "$1: $(grep -c 'sun.security.pkcs.PKCS7 source' loaded || true) signed jars verified," \
    "$(grep -c ' org.bouncycastle' loaded || true) classes of Bouncy Castle loaded"
}
{ start "Akka alone" "$alone"; start "beside bcprov" "$alone:$(find . -name 'bcprov*.jar')"; } |
  diff <(sed -n 's/^# > //p' "$self") -
