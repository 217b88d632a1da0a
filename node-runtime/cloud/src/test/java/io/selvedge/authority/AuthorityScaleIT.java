// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.RecordSlot;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.postgres.PostgresExtension;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures how fast three cloud node processes that share a PostgreSQL database publish the records
 * of a large fabric, including while nodes are killed.
 *
 * <p>The manifests are read by a node that does not host the Fabric entity. {@code
 * -Dauthority.edges} sets the number of edges, with 100 per Community. The Kubernetes API server
 * accepts connections but never responds.
 */
@Tag("cluster")
class AuthorityScaleIT {
    private static final int EDGES = Integer.getInteger("authority.edges", 100);
    private static final Duration TIMEOUT = Duration.ofMinutes(5 + EDGES / 100);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final List<String> ADDRESSES = List.of("127.0.82.1", "127.0.82.2", "127.0.82.3");

    @RegisterExtension static final PostgresExtension POSTGRES = new PostgresExtension();

    private final SecureRandom random = new SecureRandom();
    private final Map<RecordSlot, SignedRecord> published = new ConcurrentHashMap<>();
    private final Map<RecordSlot, Payload> payloads = new ConcurrentHashMap<>();
    private final List<CloudNodeProcess> nodes = new ArrayList<>();

    @TempDir private Path directory;

    @Test
    void publishesAllRecordsWhenCloudNodesAreKilled() throws Exception {
        var manifests = LargeFabricManifests.create(directory.resolve("fed"), EDGES);
        manifests.register();
        try (var unresponsiveServer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            start(unresponsiveServer.getLocalPort());
            var manifestReader = moveFabricEntityOffManifestReader();

            manifests.declare("a");
            measure("fed", () -> granted("a") == EDGES && communities() == manifests.communities());

            manifests.move(EDGES / 2, "a", "b");
            measure("one edge changed", () -> granted("b") == 1);

            manifestReader.kill();
            manifests.move(EDGES / 3, "a", "b");
            manifestReader.restart(manifestsRoot(), published.values());
            measure(
                    "manifest reader restarted, until it is Up",
                    () -> manifestReader.up() == ADDRESSES.size());
            measure(
                    "one edge changed during the restart, measured from Up",
                    () -> granted("b") == 2);

            awaitAllUp();
            manifests.declare("c");
            await("a third of the grants are updated")
                    .atMost(TIMEOUT)
                    .pollInterval(POLL_INTERVAL)
                    .until(() -> granted("c") > EDGES / 3);
            var host = nodes.stream().filter(CloudNodeProcess::hostsFabricEntity).findFirst();
            assertThat(host)
                    .as("the node that hosts the Fabric entity")
                    .isPresent()
                    .get()
                    .isNotEqualTo(manifestReader);
            host.get().kill();
            measure(
                    "remaining edges, after the Fabric entity's node was killed",
                    () -> granted("c") == EDGES);
        } finally {
            nodes.forEach(CloudNodeProcess::close);
        }
        assertThat(grants().map(NodeGrant::fabricAddress)).doesNotHaveDuplicates();
        assertThat(grants().flatMap(grant -> grant.podCidrs().stream())).doesNotHaveDuplicates();
    }

    private interface Condition {
        boolean isMet();
    }

    private void measure(String what, Condition condition) {
        long since = System.nanoTime();
        await(what).atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(condition::isMet);
        System.out.printf(
                "FIGURE %d edges, %s: %.1f s%n", EDGES, what, (System.nanoTime() - since) / 1e9);
    }

    private CloudNodeProcess moveFabricEntityOffManifestReader() throws IOException {
        var manifestReader = nodes.getFirst();
        await("the first record is published").atMost(TIMEOUT).until(() -> !published.isEmpty());
        while (manifestReader.hostsFabricEntity()) {
            manifestReader.kill();
            await("another node hosts the Fabric entity")
                    .atMost(TIMEOUT)
                    .until(() -> nodes.stream().anyMatch(CloudNodeProcess::hostsFabricEntity));
            manifestReader.restart(manifestsRoot(), published.values());
        }
        awaitAllUp();
        return manifestReader;
    }

    private String manifestsRoot() {
        return directory.resolve("fed").toString();
    }

    private void start(int kubernetes) throws IOException {
        var database = POSTGRES.newDatabase();
        var password = secret(directory.resolve("password"), database.password() + "\n");
        var issuer = CertificateAuthority.create("test", Instant.now(), random);
        var key = directory.resolve("key");
        KeyFixtures.writeNewKey(key);
        int port = freePort();
        for (var address : ADDRESSES) {
            var home = Files.createDirectory(directory.resolve(address));
            KeyFixtures.stores(issuer, IpAddress.parse(address), home);
            secret(home.resolve(AuthorityDirectories.KEY_FILE), Files.readString(key));
            Files.writeString(home.resolve("ca.crt"), issuer.certificatePem());
            Files.writeString(home.resolve("token"), "unused");
            var settings = new Properties();
            settings.setProperty("pod-selector", "app=cloud");
            settings.setProperty("kubernetes-port", Integer.toString(kubernetes));
            settings.setProperty("address", address);
            settings.setProperty("all", String.join(" ", ADDRESSES));
            settings.setProperty("port", Integer.toString(port));
            settings.setProperty("api-port", Integer.toString(port + 1));
            settings.setProperty("journal", database.url());
            settings.setProperty("password", password.toString());
            settings.setProperty("fed", nodes.isEmpty() ? manifestsRoot() : "");
            nodes.add(new CloudNodeProcess(home, settings, this::receive));
        }
        awaitAllUp();
    }

    private void awaitAllUp() {
        await("all cloud nodes are Up")
                .atMost(TIMEOUT)
                .until(() -> nodes.stream().allMatch(node -> node.up() == ADDRESSES.size()));
    }

    private static Path secret(Path file, String text) throws IOException {
        Files.writeString(file, text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }

    private static int freePort() throws IOException {
        try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral(ADDRESSES.getFirst()))) {
            return socket.getLocalPort();
        }
    }

    /** Stores a published record if it is the newest version in its slot. */
    private synchronized void receive(SignedRecord record) {
        var newest =
                published.merge(
                        record.slot(),
                        record,
                        (one, other) ->
                                one.version().compareTo(other.version()) >= 0 ? one : other);
        if (newest.equals(record)) {
            payloads.put(record.slot(), record.decode().orElseThrow().payload());
        }
    }

    private long granted(String zone) {
        return grants().filter(grant -> grant.zone().equals(zone)).count();
    }

    private long communities() {
        return payloads.values().stream().filter(Community.class::isInstance).count();
    }

    private Stream<NodeGrant> grants() {
        return payloads.values().stream()
                .filter(NodeGrant.class::isInstance)
                .map(NodeGrant.class::cast);
    }
}
