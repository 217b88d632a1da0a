// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.awaitility.Awaitility.await;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.authority.recovery.DatabaseMigration;
import io.selvedge.disk.AtomicFile;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.NodeGrantWaiter;
import io.selvedge.enrollment.OfflineNodeGrantIssuer;
import io.selvedge.enrollment.RootKeyDirectory;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.node.EmbeddedAuthority;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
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
import org.jspecify.annotations.Nullable;

/**
 * Runs the production authority of a cloud node in the test JVM, with token enrollment enabled.
 * Records are stored in a map instead of being replicated by a node agent.
 */
final class StandaloneAuthority implements AutoCloseable {
  private final Map<RecordSlotKey, SignedRecord> storedRecords = new ConcurrentHashMap<>();
  private final NodeIdentity identity;
  private final EmbeddedAuthority authority;
  private final AkkaClusterManager akkaCluster;
  private final InvitationIssuer invitationIssuer;

  /** Enrolls {@code node0} from the manifests into an empty directory and starts its authority. */
  StandaloneAuthority(Path directory, String manifests, Path kubeconfig) throws IOException {
    this(directory, manifests, kubeconfig, null);
  }

  /** Moves the journal to the database of the given mounted Secret first, unless that is null. */
  StandaloneAuthority(Path directory, String manifests, Path kubeconfig, @Nullable Path database)
      throws IOException {
    var state = enroll(directory, manifests);
    var failure = new DatabaseMigration(state.path(), "beijing", "node0").run(database);
    if (failure != null) {
      throw new IOException(failure);
    }
    int port = ControlPlane.freePort();
    var settings =
        NodeSettings.load(
            Files.writeString(
                directory.resolve("node.conf"),
                """
                selvedge.node {
                  name = node0, data-dir = "%1$s", enrollment = "%2$s/node0"
                  intent { kubernetes = "%3$s", registrations = "%1$s/registrations", state = "%1$s" }
                  authority { tokens { accepted = on, port = %4$d }, removal-limit = 1 }
                }
                """
                    .formatted(state.path(), directory, kubeconfig, port)));
    identity = NodeIdentity.load(settings.enrollment());
    publish(identity.records());
    authority =
        EmbeddedAuthority.Provider.find()
            .orElseThrow()
            .open(
                settings,
                new EmbeddedAuthority.AuthorityDependencies(
                    identity,
                    this::view,
                    () -> null,
                    new ActiveProblems(),
                    (_, _) -> CompletableFuture.failedStage(new TimeoutException()),
                    Map::of,
                    _ -> ApiResponse.problem(503, "no node is running"),
                    writer ->
                        CompletableFuture.completedStage(
                            storedRecords.values().stream()
                                .filter(each -> each.header().writer().equals(writer))
                                .toList()),
                    this::publish));
    var address = IpAddress.parse("127.0.84.1");
    var clusterSettings =
        new AkkaClusterSettings(
            address,
            settings.clusterPort(),
            true,
            TlsStores.in(settings.enrollment()),
            new TlsPeerAuthorizer((_, _) -> true));
    akkaCluster =
        AkkaClusterManager.start(
            clusterSettings, AkkaClusterTimings.defaults(), authority.component());

    akkaCluster.update(List.of(address));
    NodeGrantWaiter grantIssuer =
        (_, decided) ->
            new NodeGrantWaiter.PublishedRecords(
                await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> List.copyOf(storedRecords.values()), decided),
                List.of());
    invitationIssuer =
        new InvitationIssuer(
            new NodeEnrollmentAdmin(state, state.path(), grantIssuer),
            List.of("127.0.0.1:" + port));
  }

  private static AuthorityDirectory enroll(Path directory, String manifests) throws IOException {
    var random = new SecureRandom();
    var state =
        AuthorityDirectory.create(
            directory.resolve("authority"),
            RootKeyDirectory.create(directory.resolve("root"), random).signer(),
            "beijing",
            random);
    AtomicFile.write(directory.resolve("intent/all.yaml"), manifests);
    var offline =
        new OfflineNodeGrantIssuer(JournalSettings.parse("h2", "", state.path()), new TreeSet<>());
    new NodeEnrollmentAdmin(state, directory.resolve("intent"), offline)
        .enroll(new TreeMap<>(Map.of("node0", directory.resolve("node0"))));
    return state;
  }

  /** Returns the invitation issuer that an administrator would use on the cloud node. */
  InvitationIssuer invitationIssuer() {
    return invitationIssuer;
  }

  EmbeddedAuthority authority() {
    return authority;
  }

  TrustedFabricView view() {
    return TrustedFabricView.of(
        storedRecords.values().stream().flatMap(record -> record.decode().stream()).toList(),
        identity.root());
  }

  private void publish(List<SignedRecord> records) {
    records.forEach(record ->
        storedRecords.merge(
            record.slot(),
            record,
            BinaryOperator.maxBy(Comparator.comparing(SignedRecord::version))));
  }

  @Override
  public void close() {
    akkaCluster.close();
    await().atMost(Duration.ofMinutes(1)).until(() -> akkaCluster.uptime().isZero());
    authority.close();
  }
}
