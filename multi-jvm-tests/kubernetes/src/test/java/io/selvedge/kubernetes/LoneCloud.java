// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.AuthorityFolder;
import io.selvedge.enrollment.GrantIssuer;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.OfflineAuthority;
import io.selvedge.enrollment.RootFolder;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.ClusterSettings;
import io.selvedge.membership.ClusterTimings;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Slot;
import io.selvedge.node.NodeAuthority;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.Faults;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.BinaryOperator;

/**
 * Runs the production authority of a cloud node in the test JVM, with token enrollment enabled. Records are stored in a map instead of being replicated by a node agent.
 */
final class LoneCloud implements AutoCloseable {
    private final Map<Slot, SignedRecord> held = new ConcurrentHashMap<>();
    private final Identity identity;
    private final NodeAuthority authority;
    private final AkkaClusterManager plane;
    private final InvitationIssuer inviting;

    /**
     * Enrolls {@code node0} from the manifests into an empty directory and starts its authority.
     */
    LoneCloud(Path folder, String manifests, Path kubeconfig) throws IOException {
        var state = enrol(folder, manifests);
        int port = ControlPlane.freePort();
        var settings =
                NodeSettings.load(
                        Files.writeString(
                                folder.resolve("node.conf"),
                                """
                                selvedge.node {
                                  name = node0, data-dir = "%1$s", enrolment = "%2$s/node0"
                                  intent { kubernetes = "%3$s", registrations = "%1$s/registrations", state = "%1$s" }
                                  authority { tokens { accepted = on, port = %4$d }, removal-limit = 1 }
                                }
                                """
                                        .formatted(state.folder(), folder, kubeconfig, port)));
        identity = Identity.load(settings.enrolment());
        publish(identity.records());
        authority =
                NodeAuthority.Provider.find()
                        .orElseThrow()
                        .open(
                                settings,
                                new NodeAuthority.Host(
                                        identity,
                                        this::believed,
                                        new Faults(),
                                        (_, _) ->
                                                CompletableFuture.failedStage(
                                                        new TimeoutException()),
                                        Map::of,
                                        _ -> "{\"status\":503}",
                                        (_, _) -> {},
                                        writer ->
                                                CompletableFuture.completedStage(
                                                        held.values().stream()
                                                                .filter(each ->
                                                                        each.header()
                                                                                .writer()
                                                                                .equals(writer))
                                                                .toList()),
                                        this::publish));
        var here = IpAddress.parse("127.0.84.1");
        var place =
                new ClusterSettings(
                        here,
                        settings.clusterPort(),
                        ClusterSettings.CLOUD,
                        identity.grant().roles(),
                        TlsStores.in(settings.enrolment()));
        plane =
                AkkaClusterManager.start(
                        place, ClusterTimings.defaults(), () -> true, authority.tenant());
        plane.update(List.of(here));
        GrantIssuer running =
                (_, decided) ->
                        new GrantIssuer.Published(
                                await().atMost(Duration.ofMinutes(1))
                                        .until(() -> List.copyOf(held.values()), decided),
                                List.of());
        inviting =
                new InvitationIssuer(
                        new NodeEnrolment(state, state.folder(), running),
                        List.of("127.0.0.1:" + port),
                        identity.grant().ikeKey());
    }

    private static AuthorityFolder enrol(Path folder, String manifests) throws IOException {
        var random = new SecureRandom();
        var state =
                AuthorityFolder.make(
                        folder.resolve("authority"),
                        RootFolder.make(folder.resolve("root"), random).signer(),
                        "beijing",
                        random);
        AtomicFile.write(folder.resolve("intent/all.yaml"), manifests);
        var offline =
                new OfflineAuthority(
                        JournalSettings.parse("h2", "", state.folder()), new TreeSet<>());
        new NodeEnrolment(state, folder.resolve("intent"), offline)
                .enrol(new TreeMap<>(Map.of("node0", folder.resolve("node0"))));
        return state;
    }

    /**
     * Returns the invitation issuer that an administrator would use on the cloud node.
     */
    InvitationIssuer inviting() {
        return inviting;
    }

    View believed() {
        return View.of(
                held.values().stream().flatMap(record -> record.statement().stream()).toList(),
                identity.root());
    }

    private void publish(List<SignedRecord> records) {
        records.forEach(record ->
                held.merge(
                        record.slot(),
                        record,
                        BinaryOperator.maxBy(Comparator.comparing(SignedRecord::version))));
    }

    @Override
    public void close() {
        plane.close();
        await().atMost(Duration.ofMinutes(1)).until(() -> plane.uptime().isZero());
        authority.close();
    }
}
