// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.bootstrap.CloudPeers;
import io.selvedge.disk.AtomicFile;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.ClusterMember;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.ClusterTimings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Role;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.postgres.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that cloud nodes that share a PostgreSQL database and start together form a single Akka cluster. {@code -Dbootstrap.rounds} sets the number of repetitions.
 */
@Tag("cluster")
class BootstrapIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final List<IpAddress> ALL =
            Stream.of("127.0.83.1", "127.0.83.2", "127.0.83.3").map(IpAddress::parse).toList();

    /**
     * A fixed port below the kernel's ephemeral port range.
     */
    private static final int PORT = 2551;

    @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();

    private final SecureRandom random = new SecureRandom();
    private final CertificateAuthority issuer =
            CertificateAuthority.create("test", Instant.now(), random);
    private final List<CloudAuthority> authorities = new ArrayList<>();
    private final List<AkkaClusterManager> planes = new ArrayList<>();
    @TempDir private Path folder;
    private JournalSettings journal;

    @BeforeEach
    void makeDatabase() throws IOException {
        var database = POSTGRES.newDatabase();
        AtomicFile.writeSecret(folder.resolve("password"), database.password());
        journal =
                JournalSettings.parse(
                        database.url(), folder.resolve("password").toString(), folder);
        Keys.mint(folder.resolve("key"));
    }

    @AfterEach
    void end() {
        planes.forEach(AkkaClusterManager::close);
        await().atMost(PATIENCE)
                .until(() -> planes.stream().allMatch(plane -> plane.uptime().isZero()));
        authorities.forEach(CloudAuthority::close);
    }

    static IntStream rounds() {
        return IntStream.range(0, Integer.getInteger("bootstrap.rounds", 1));
    }

    @ParameterizedTest
    @MethodSource("rounds")
    void threeBecomeOneCluster(int round) throws IOException {
        var order = new ArrayList<>(ALL);
        Collections.shuffle(order, new Random(round));
        start(order);
        planes.forEach(plane -> plane.update(ALL));
        awaitOneCluster();
    }

    /**
     * No cluster manager receives the peer addresses here, so Akka Management alone must discover the nodes.
     */
    @Test
    void twoDoWithoutTheFirstWhichJoinsThemLater() throws IOException {
        start(ALL.subList(1, 3));
        awaitOneCluster();
        start(ALL.subList(0, 1));
        awaitOneCluster();
    }

    private void awaitOneCluster() {
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(planes)
                                .allSatisfy(plane ->
                                        assertThat(plane.members())
                                                .extracting(ClusterMember::status)
                                                .isEqualTo(
                                                        Collections.nCopies(planes.size(), "Up"))));
    }

    private void start(List<IpAddress> nodes) throws IOException {
        var ready = new ArrayList<Supplier<AkkaClusterManager>>();
        var names =
                ALL.stream()
                        .map(IpAddress::toString)
                        .collect(Collectors.toCollection(TreeSet::new));
        for (var node : nodes) {
            var stores = Keys.stores(issuer, node, Files.createTempDirectory(folder, "stores"));
            var api =
                    new CloudAuthority.Api(
                            node,
                            PORT + 1,
                            stores,
                            _ -> true,
                            Map::of,
                            _ -> "{\"status\":503}",
                            (_, _) -> {});
            var parts =
                    new CloudAuthority.Parts(
                            "beijing",
                            node.toString(),
                            names,
                            folder.resolve("key"),
                            journal,
                            api,
                            null,
                            CloudPeers.of(ALL));
            var authority =
                    CloudAuthority.open(
                            parts, _ -> CompletableFuture.completedFuture(List.of()), _ -> {});
            authorities.add(authority);
            var place =
                    new ClusterSettings(
                            node,
                            PORT,
                            ClusterSettings.CLOUD,
                            new TreeSet<>(List.of(Role.CLOUD)),
                            stores);
            ready.add(() ->
                    AkkaClusterManager.start(
                            place, ClusterTimings.defaults(), () -> true, authority.tenant()));
        }
        ready.forEach(plane -> planes.add(plane.get()));
    }
}
