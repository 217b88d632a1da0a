// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import akka.discovery.ServiceDiscovery;
import akka.discovery.kubernetes.KubernetesApiServiceDiscovery;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the addresses of the running cloud node pods, using Akka's Kubernetes API discovery.
 *
 * <p>Akka's discovery reads the token and CA only once, so this class recreates it when those files
 * change. A lookup can also hang, because Akka's timeout covers only the response body. Lookups
 * therefore run in the background, and callers never wait. Thread-safe.
 */
final class CloudPodDiscovery {
  final FailureReporter failure =
      new FailureReporter("discovery", "check that the service account of this pod may list pods");
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(3);
  private static final int FILE_MAX = 1024 * 1024;
  private static final String TOKEN = "token";
  private static final String CA = "ca.crt";

  private final ActorSystem system;
  private final CloudNodeDiscoverySources peers;
  private final Semaphore lookupPermit = new Semaphore(1);
  private volatile Set<IpAddress> addresses = Set.of();
  private @Nullable ServiceDiscovery discovery;
  private String credentials = "";

  /**
   * Creates the tracker.
   *
   * @param system an actor system whose configuration includes {@link #settings}
   */
  CloudPodDiscovery(ActorSystem system, CloudNodeDiscoverySources peers) {
    this.system = system;
    this.peers = peers;
  }

  static Config settings(Path serviceAccount) {
    return ConfigFactory.parseMap(
            Map.of(
                "api-token-path", serviceAccount.resolve(TOKEN).toString(),
                "api-ca-path", serviceAccount.resolve(CA).toString(),
                "pod-namespace-path", serviceAccount.resolve("namespace").toString()))
        .atPath("akka.discovery.kubernetes-api");
  }

  /** Returns the pod addresses from the last lookup, or an empty set if that lookup failed. */
  Set<IpAddress> addresses() {
    return addresses;
  }

  /** Starts a lookup on a background thread, unless one is already in progress. */
  void refresh() {
    if (!peers.podSelector().isBlank() && lookupPermit.tryAcquire()) {
      Thread.ofVirtual().name("running-pods").start(this::lookup);
    }
  }

  private void lookup() {
    try {
      var resolved =
          currentDiscovery()
              .lookup(peers.podSelector(), LOOKUP_TIMEOUT)
              .toCompletableFuture()
              .orTimeout(LOOKUP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .join();
      addresses =
          resolved.getAddresses().stream()
              .map(pod -> IpAddress.parse(pod.host()))
              .collect(Collectors.toUnmodifiableSet());
      failure.clear();
    } catch (IOException | RuntimeException failed) {
      addresses = Set.of();
      failure.retrying(
          "failed to list the pods of the cloud nodes",
          Objects.requireNonNullElse(failed.getCause(), failed));
    } finally {
      lookupPermit.release();
    }
  }

  private ServiceDiscovery currentDiscovery() throws IOException {
    var now =
        BoundedFileReader.text(peers.serviceAccount().resolve(TOKEN), FILE_MAX)
            + BoundedFileReader.text(peers.serviceAccount().resolve(CA), FILE_MAX);
    if (discovery == null || !now.equals(credentials)) {
      discovery = new KubernetesApiServiceDiscovery(system);
      credentials = now;
    }
    return discovery;
  }
}
