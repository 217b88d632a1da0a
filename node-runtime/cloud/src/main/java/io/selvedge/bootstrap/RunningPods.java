// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bootstrap;

import akka.actor.ActorSystem;
import akka.discovery.ServiceDiscovery;
import akka.discovery.kubernetes.KubernetesApiServiceDiscovery;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.file.BoundedFile;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the pods of cloud nodes run, by Akka's discovery of the Kubernetes API. That reads its
 * token and CA once, and bounds only the body of an answer: so it is made anew when the files
 * change, and nobody waits for it. Thread-safe.
 */
final class RunningPods {
    private static final Logger LOG = LoggerFactory.getLogger(RunningPods.class);
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final int FILE_MAX = 1024 * 1024;
    private static final String TOKEN = "token";
    private static final String CA = "ca.crt";

    private final ActorSystem system;
    private final CloudPeers peers;
    private final Semaphore asking = new Semaphore(1);
    private volatile Set<IpAddress> addresses = Set.of();
    private @Nullable ServiceDiscovery discovery;
    private String credentials = "";
    private String trouble = "";

    /**
     * @param system has the {@link #settings}
     */
    RunningPods(ActorSystem system, CloudPeers peers) {
        this.system = system;
        this.peers = peers;
    }

    static Config settings(Path account) {
        return ConfigFactory.parseMap(
                        Map.of(
                                "api-token-path", account.resolve(TOKEN).toString(),
                                "api-ca-path", account.resolve(CA).toString(),
                                "pod-namespace-path", account.resolve("namespace").toString()))
                .atPath("akka.discovery.kubernetes-api");
    }

    /** By the last answer; none when that failed. */
    Set<IpAddress> addresses() {
        return addresses;
    }

    /** Asks in a thread of its own, unless a question is under way. */
    void refresh() {
        if (!peers.podSelector().isBlank() && asking.tryAcquire()) {
            Thread.ofVirtual().name("running-pods").start(this::ask);
        }
    }

    private void ask() {
        try {
            var resolved =
                    current()
                            .lookup(peers.podSelector(), PATIENCE)
                            .toCompletableFuture()
                            .orTimeout(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                            .join();
            addresses =
                    resolved.getAddresses().stream()
                            .map(pod -> IpAddress.parse(pod.host()))
                            .collect(Collectors.toUnmodifiableSet());
            trouble = "";
        } catch (IOException | RuntimeException failed) {
            addresses = Set.of();
            say(Objects.requireNonNullElse(failed.getCause(), failed).toString());
        } finally {
            asking.release();
        }
    }

    private ServiceDiscovery current() throws IOException {
        var now =
                BoundedFile.text(peers.account().resolve(TOKEN), FILE_MAX)
                        + BoundedFile.text(peers.account().resolve(CA), FILE_MAX);
        if (discovery == null || !now.equals(credentials)) {
            discovery = new KubernetesApiServiceDiscovery(system);
            credentials = now;
        }
        return discovery;
    }

    private void say(String news) {
        if (!news.equals(trouble)) {
            LOG.warn("Kubernetes does not say which cloud nodes run, so all are asked: {}", news);
            trouble = news;
        }
    }
}
