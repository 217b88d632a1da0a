// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Prints the addresses of running pods as cluster bootstrap discovers them. It runs in a separate
 * process because Akka reads the API server's address from the environment.
 */
public final class RunningPodsMain {
  private RunningPodsMain() {}

  /**
   * Prints the current addresses once for each byte read from standard input. The arguments are the
   * service account directory and the pod selector.
   */
  public static void main(String[] arguments) throws IOException {
    var peers =
        new CloudNodeDiscoverySources(Map::of, List.of(), Path.of(arguments[0]), arguments[1]);
    var settings =
        CloudPodDiscovery.settings(peers.serviceAccount())
            .withFallback(
                ConfigFactory.parseResources(AkkaClusterBootstrap.class, "bootstrap.conf"))
            .withFallback(
                ConfigFactory.parseString("akka { loglevel = OFF, stdout-loglevel = OFF }"));
    var pods =
        new CloudPodDiscovery(ActorSystem.create("pods", ConfigFactory.load(settings)), peers);
    while (System.in.read() >= 0) {
      pods.refresh();
      System.out.println(new TreeSet<>(pods.addresses()));
    }
    Runtime.getRuntime().halt(0);
  }
}
