#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Akka Management 1.4.0: Kubernetes discovery reads the service account token only once.
#
# The kubelet rotates the token file while a pod runs, and old tokens expire. akka-discovery-kubernetes-api uses
# the first token for the lifetime of the actor system. Only a manually created instance reads the file again.
#
# > at first: Bearer monday
# > after the file was replaced: Bearer monday
# > by a new instance: Bearer tuesday
set -euo pipefail
self=$(realpath "$0") folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
"${self%/*}/../mvnw" -q -Dmaven.repo.local="$folder" \
  org.apache.maven.plugins:maven-dependency-plugin:3.9.0:get \
  -Dartifact=com.lightbend.akka.discovery:akka-discovery-kubernetes-api_2.13:1.4.0
store=(-keystore server.p12 -storepass example)
keytool -genkeypair "${store[@]}" -keyalg EC -dname CN=api -ext san=ip:127.0.0.1 2>/dev/null
keytool -exportcert "${store[@]}" -rfc >ca.crt

cat >Lookups.java <<'END'
import akka.actor.ActorSystem;
import akka.discovery.*;
import akka.discovery.kubernetes.KubernetesApiServiceDiscovery;
import com.sun.net.httpserver.*;
import com.typesafe.config.ConfigFactory;
import java.nio.file.*;

class Lookups {
    static volatile String heard;

    static void ask(String when, ServiceDiscovery discovery) {
        discovery.lookup("fabric", java.time.Duration.ofSeconds(20)).toCompletableFuture().join();
        System.out.println(when + ": " + heard);
    }

    public static void main(String[] none) throws Exception {
        var api = HttpsServer.create(new java.net.InetSocketAddress("127.0.0.1", 25540), 0);
        api.setHttpsConfigurator(new HttpsConfigurator(javax.net.ssl.SSLContext.getDefault()));
        api.createContext("/", exchange -> {
            heard = exchange.getRequestHeaders().getFirst("Authorization");
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("{\"items\":[]}".getBytes());
            exchange.close();
        });
        api.start();
        var system = ActorSystem.create("fabric", ConfigFactory.parseString("""
                akka { loglevel = OFF, stdout-loglevel = OFF, discovery.method = kubernetes-api }
                akka.discovery.kubernetes-api { api-token-path = token, api-ca-path = ca.crt }
                """));
        Files.writeString(Path.of("token"), "monday");
        ask("at first", Discovery.get(system).discovery());
        Files.writeString(Path.of("token"), "tuesday");
        ask("after the file was replaced", Discovery.get(system).discovery());
        ask("by a new instance", new KubernetesApiServiceDiscovery(system));
        Runtime.getRuntime().halt(0);
    }
}
END
KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=25540 timeout 90 java \
  -Djavax.net.ssl.keyStore=server.p12 -Djavax.net.ssl.keyStorePassword=example \
  -cp "$(find . -name '*.jar' | paste -sd:)" Lookups.java | diff <(sed -n 's/^# > //p' "$self") -
