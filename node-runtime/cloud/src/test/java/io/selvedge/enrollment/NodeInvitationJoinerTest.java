// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.publication.OfflineRevocationSigner;
import io.selvedge.authority.DirectoryCopier;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.join.EnrollmentDirectoryBuilder;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinRequest;
import io.selvedge.join.NodeInvitation;
import io.selvedge.join.NodeInvitationJoiner;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests hosts joining the fabric with invitations, over real TLS on the loopback interface. */
@Tag("integration")
class NodeInvitationJoinerTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir private static Path enrolled;

  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final AtomicInteger failures = new AtomicInteger();

  @TempDir private Path temp;
  private NodeEnrollmentAdmin enrollment;
  private JoinHttpsServer listener;

  @BeforeAll
  static void enroll() throws IOException {
    var random = new SecureRandom();
    var root = RootKeyDirectory.create(enrolled.resolve("root"), random);
    var authority =
        AuthorityDirectory.create(enrolled.resolve("authority"), root.signer(), "beijing", random);
    var intent = Files.createDirectory(enrolled.resolve("intent"));
    for (var name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
      Files.copy(Path.of("../../examples/demo").resolve(name), intent.resolve(name));
    }
    var directories = new TreeMap<String, Path>();
    directories.put("cloud1", enrolled.resolve("cloud1"));
    directories.put("edge4", enrolled.resolve("edge4"));
    new NodeEnrollmentAdmin(authority, intent, offline(authority)).enroll(directories);
  }

  @BeforeEach
  void startListener() throws IOException {
    DirectoryCopier.copyContents(enrolled, temp);
    var authority = new AuthorityDirectory(temp.resolve("authority"));
    enrollment =
        new NodeEnrollmentAdmin(
            authority,
            temp.resolve("intent"),
            (directories, decided) -> {
              if (failures.getAndDecrement() > 0) {
                throw new IOException("injected failure: try again");
              }
              return offline(authority).await(directories, decided);
            });
    listener = listen();
  }

  private static NodeGrantWaiter offline(AuthorityDirectory authority) {
    return new OfflineNodeGrantIssuer(
        JournalSettings.parse("h2", "", authority.path()), new TreeSet<>());
  }

  @AfterEach
  void stopListener() throws IOException {
    listener.close();
  }

  @Test
  void givesOnlyASpareTheRecordsOfItsNeighbors() throws IOException {
    var nodes = temp.resolve("intent/nodes.yaml");
    Files.writeString(
        nodes,
        Files.readString(nodes)
            .replace(
                "name: edge2\n  labels:", "name: edge2\n  labels:\n    selvedge.io/spare: 'true'"));
    var stolen = join(invite("edge3"), "edge3").recordKey();
    enrollment.revoke("edge3");
    join(invite("edge1"), "edge1");

    assertThat(join(invite("edge2"), "edge2").isSpare()).isTrue();

    var spare = NodeIdentity.load(temp.resolve("edge2"));
    var view = view(spare.records());
    assertThat(view.grants().values())
        .as("edge4 shares the Community, but not the site")
        .map(grant -> grant.payload().name())
        .containsExactlyInAnyOrder("cloud1", "edge1", "edge2");
    assertThat(view.communities()).containsOnlyKeys("line-1");
    var neighbor = NodeIdentity.load(temp.resolve("edge1"));
    assertThat(view.members("line-1"))
        .containsExactlyInAnyOrder(spare.subject(), neighbor.subject());
    assertThat(view.isRevoked(stolen)).isTrue();
    assertThat(view(neighbor.records()).communities()).isEmpty();
  }

  @Test
  void adoptsPreparedRevocationButNotForTheKeysOfAReplacement() throws IOException {
    var authority = enrollment.authority();
    var stolen = NodeIdentity.load(temp.resolve("edge4"));
    var prepared =
        OfflineRevocationSigner.sign(authority.signer(), stolen.subject(), stolen.grant());
    var forged = OfflineRevocationSigner.sign(stolen.signer(), stolen.subject(), stolen.grant());
    var before = view(published());
    assertThat(enrollment.adoptRevocations(before.with(forged))).isEmpty();

    assertThat(enrollment.adoptRevocations(before.with(prepared))).containsExactly("edge4");

    assertThat(authority.deniedNodes())
        .as("the nodes whose tokens are rejected")
        .containsExactly("edge4");
    assertThat(published())
        .as("the journaled revocation replaces the prepared one")
        .anyMatch(record ->
            record.slot().equals(prepared.slot())
                && record.version().compareTo(prepared.version()) > 0);
    assertThat(stage("edge4", published())).isEqualTo(NodeInventoryEntry.Stage.REVOKED);

    var replacement = join(invite("edge4"), "replacement");

    assertThat(enrollment.adoptRevocations(before.with(prepared))).isEmpty();
    assertThat(view(published()).with(prepared).writerOf(replacement.recordKey())).isNotNull();
  }

  @Test
  void keyReplacementCancelsUnusedInvitationsAndClusterTokens() throws Exception {
    var manual = invite("edge2");
    var issuer = new InvitationIssuer(enrollment, manual.addresses());
    var authority = enrollment.authority();
    var tokens = new ClusterSetTokenManager(authority);
    var stolen = tokens.invite("wuhan", issuer.endpoint(), null, Instant.now());

    authority.renewSecrets(authority.trust());

    assertThatThrownBy(() -> join(manual, "thief")).isInstanceOf(IOException.class);
    assertThat(authority.invitations().all()).isEmpty();
    assertThat(tokens.invite("wuhan", issuer.endpoint(), null, Instant.now()).text())
        .isNotEqualTo(stolen.text());
    assertThat(new CaRollover(authority).step()).isEqualTo(CaRollover.RolloverStep.ADD);
  }

  @Test
  void renewsInvitationsOfPendingNodesButNotRevokedNodes() throws Exception {
    var manual = invite("edge2");
    var issuer = new InvitationIssuer(enrollment, manual.addresses());
    var edges = List.of("edge1", "edge2", "edge4");
    var first = issuer.ensureInvited(edges, Instant.now());
    assertThat(first).map(NodeInvitation::node).containsExactly("edge1");
    assertThat(issuer.ensureInvited(edges, Instant.now().plus(HOUR.dividedBy(2)))).isEqualTo(first);
    join(manual, "edge2");

    var next = issuer.ensureInvited(edges, first.getFirst().expiresAt());
    assertThatThrownBy(() -> join(first.getFirst(), "late"))
        .isInstanceOf(JoinRejectedException.class);
    join(next.getFirst(), "edge1");
    assertThat(issuer.ensureInvited(edges, Instant.now())).isEmpty();

    enrollment.revoke("edge1");
    assertThat(issuer.ensureInvited(edges, Instant.now())).isEmpty();
    issuer.readmit("edge1", Instant.now());
    join(issuer.ensureInvited(edges, Instant.now()).getFirst(), "readmitted");
  }

  @Test
  void invitesWipedNodeAfterReinstallUnlessItConnectedOrWasRevoked() throws Exception {
    var edges = List.of("edge1", "edge2", "edge3", "edge4");
    var authority = enrollment.authority();
    var issuer = new InvitationIssuer(enrollment, List.copyOf(invite("edge3").addresses()));
    var recovery = new ReinstalledNodeReadmission(authority);
    var start = Instant.now();
    recovery.update("first", Map.of(), Set.of(), Set.of(), start);
    var used = invite("edge1");
    var before = join(used, "edge1");
    join(invite("edge2"), "edge2");
    enrollment.revoke("edge3");
    join(invite("edge3"), "edge3");
    recovery.update("first", Map.of(), Set.of(), Set.of("edge1", "edge2", "edge3"), start);
    assertThat(issuer.ensureInvited(edges, start)).as("without a reinstall").isEmpty();

    var running = Set.of("edge1", "edge2");
    recovery.update("second", Map.of("edge1", start.minusSeconds(1)), running, Set.of(), start);
    recovery.update("second", Map.of("edge2", start.plusSeconds(1)), running, Set.of(), start);
    recovery.update(
        "second", Map.of("edge1", start.plusSeconds(1)), Set.of(), Set.of("edge1"), start);
    assertThat(issuer.ensureInvited(edges, start)).as("with a forged pod status").isEmpty();
    recovery.update("second", Map.of(), Set.of(), Set.of("edge1", "edge2", "edge3"), start);
    var invited = issuer.ensureInvited(edges, start);

    assertThat(invited).map(NodeInvitation::node).containsExactly("edge1");
    assertThatThrownBy(() -> join(used, "thief")).isInstanceOf(JoinRejectedException.class);
    var after = join(invited.getFirst(), "wiped");
    assertThat(after.recordKey()).isNotEqualTo(before.recordKey());
    assertThat(after.fabricAddress()).isEqualTo(before.fabricAddress());
    recovery.update("second", Map.of(), Set.of(), Set.of("edge1"), start);
    assertThat(issuer.ensureInvited(edges, start)).as("only once per installation").isEmpty();
    assertThat(authority.deniedNodes()).containsExactly("edge3");
    authority.deny(List.of("edge9", "../id"));
    assertThat(authority.deniedNodes()).containsExactly("edge3", "edge9");
    assertThat(authority.id()).isEmpty();
  }

  @Test
  void hostJoinsAndLoadsIdentityFromItsDirectory() throws Exception {
    var invitation = invite("edge1");

    var grant = join(invitation, "edge1");

    var identity = NodeIdentity.load(temp.resolve("edge1"));
    assertThat(identity.grant()).isEqualTo(grant);
    assertThat(grant.name()).isEqualTo("edge1");

    assertThat(identity.root()).isEqualTo(invitation.root());
    var certificate = handshake(temp.resolve("edge1"), temp.resolve("cloud1"));
    assertThat(certificate.getSubjectAlternativeNames())
        .extracting(name -> String.valueOf(name.get(1)))
        .contains("edge1", grant.fabricAddress().toString());
    assertThat(invitationState("edge1").hasJoined()).isTrue();
    assertThat(invitationState("edge1").text()).doesNotContain(secret(invitation));
    var same = new NodeInvitationJoiner(invitation, temp.resolve("edge1"));
    assertThat(same.isJoined()).isTrue();
    var later = new NodeInvitationJoiner(invite("edge2"), temp.resolve("edge1"));
    assertThat(later.isJoined()).as("fulfilled by a different invitation").isFalse();
    same.complete();
    assertThat(same.isJoined()).isFalse();
    try (var files = Files.list(temp.resolve("edge1"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder(
              "record.key",
              "ike.key",
              "node.p12",
              "ca.p12",
              "store.password",
              "root.pub",
              "records");
    }
  }

  @Test
  void invitationAdmitsOnlyOneOfConcurrentHosts() throws IOException {
    var invitation = invite("edge1");

    var joined = new ConcurrentLinkedQueue<String>();
    try (var hosts = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var directory : List.of("one", "two", "three")) {
        hosts.execute(() -> joined.add(tryJoin(invitation, directory)));
      }
    }

    assertThat(joined).containsOnlyOnce("joined");
    assertThat(joined)
        .filteredOn(outcome -> !outcome.equals("joined"))
        .hasSize(2)
        .allMatch(outcome -> outcome.contains("was already used"));
  }

  @Test
  void rejectsExpiredReplacedOrMismatchedInvitation() throws IOException {
    var invitation = invite("edge1");

    assertThatThrownBy(() -> join(of(invitation, "edge2", invitation.secret()), "other-name"))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("no invitation for edge2 matches this secret");
    assertThatThrownBy(() -> join(of(invitation, "edge1", Bytes.of(new byte[16])), "other-secret"))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("no invitation for edge1 matches this secret");
    invite("edge1");
    assertThatThrownBy(() -> join(invitation, "replaced"))
        .isInstanceOf(JoinRejectedException.class);
    var late = invite("edge2");
    now.set(now.get().plus(HOUR));
    assertThatThrownBy(() -> join(late, "late"))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("expired at")
        .hasMessageContaining("selvedge invite edge2");
    assertThat(enrollment.authority().registrations().resolve("edge1.properties")).doesNotExist();
  }

  @Test
  void reportsUnsetClockOfJoiningHost() throws IOException {
    var invitation = invite("edge1");
    var early = InstantSource.fixed(Instant.EPOCH);
    assertThatThrownBy(
            () -> new NodeInvitationJoiner(invitation, temp.resolve("edge1"), early).join())
        .hasMessageContaining("set the clock");

    assertThat(join(invitation, "edge1").name()).isEqualTo("edge1");
  }

  @Test
  void rejectsUndeclaredNodeButKeepsItsInvitation() throws IOException {
    var invitation = invite("edge1");
    var nodes = temp.resolve("intent/nodes.yaml");
    var text = Files.readString(nodes);
    Files.writeString(nodes, text.replace("name: edge1\n", "name: edge8\n"));
    assertThatThrownBy(() -> join(invitation, "edge1"))
        .isInstanceOf(JoinRejectedException.class)
        .hasMessageContaining("node edge1 is no longer declared")
        .hasMessageNotContainingAny("edge2", "edge8", temp.toString());

    Files.writeString(nodes, text);

    assertThat(join(invitation, "edge1").name()).isEqualTo("edge1");
  }

  /**
   * Every node has a certificate from the fabric's CA, so the CA alone must not suffice to receive
   * the secret.
   */
  @Test
  void doesNotSendSecretToAnotherFabricNode() throws IOException {
    var invitation = invite("edge1");
    var impostor =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    impostor.setHttpsConfigurator(
        new HttpsConfigurator(TlsContexts.of(TlsStores.in(temp.resolve("edge4")))));
    impostor.start();
    try {
      assertThatThrownBy(() -> join(at(invitation, impostor.getAddress().getPort()), "edge1"))
          .isInstanceOf(ConnectException.class)
          .hasMessageContaining("the server's public key does not match");
    } finally {
      impostor.stop(0);
    }

    assertThat(invitationState("edge1").usedBy()).isNull();
    assertThat(temp.resolve("edge1")).doesNotExist();
  }

  @Test
  void keepsSameKeyWhenRetryingAfterCrash() throws IOException {
    var invitation = invite("edge1");
    failures.set(1);
    assertThatThrownBy(() -> join(invitation, "edge1")).hasMessageContaining("try again");
    var key = Objects.requireNonNull(invitationState("edge1").usedBy());
    listener.close();
    listener = listen();

    join(at(invitation, listener.port()), "edge1");

    assertThat(NodeIdentity.load(temp.resolve("edge1")).signer().key()).isEqualTo(key);
  }

  /** A host must be able to retry when the response is lost. */
  @Test
  void repeatedRequestGetsSameResponse() throws IOException {
    var invitation = invite("edge1");
    var node = EnrollmentDirectoryBuilder.prepare(temp.resolve("edge1"), new SecureRandom());
    var registrar = new JoinRequestHandler(enrollment, now::get);

    var answer = registrar.admit(request(invitation, node, node)).text();

    assertThat(registrar.admit(request(invitation, node, node)).text()).isEqualTo(answer);
  }

  @Test
  void keepsInvitationUnusedWhenKeyProofIsInvalid() throws IOException {
    var invitation = invite("edge1");
    var node = EnrollmentDirectoryBuilder.prepare(temp.resolve("edge1"), new SecureRandom());
    var other = EnrollmentDirectoryBuilder.prepare(temp.resolve("other"), new SecureRandom());

    assertThatThrownBy(() ->
            new JoinRequestHandler(enrollment, now::get).admit(request(invitation, node, other)))
        .hasMessageContaining("did not prove");

    assertThat(invitationState("edge1").usedBy()).isNull();
  }

  private static JoinRequest request(
      NodeInvitation invitation, EnrollmentDirectoryBuilder node, EnrollmentDirectoryBuilder ike) {
    return new JoinRequest(
        invitation.node(),
        invitation.secret(),
        node.record().recordKey(),
        CertificateRequest.make(invitation.fabric(), invitation.node(), ike.ike()),
        node.provePossession(invitation.authority()));
  }

  @Test
  void invitesOnlyDeclaredNodesWithoutKeys() throws IOException {
    assertThatThrownBy(() -> invite("edge77")).hasMessageContaining("does not declare node edge77");
    assertThatThrownBy(() -> invite("edge4")).hasMessageContaining("selvedge revoke edge4");
    assertThatThrownBy(() -> issuer().invite("edge1", Duration.ofDays(31), now.get()))
        .hasMessageContaining("at most 30 days");
    assertThat(enrollment.authority().invitations().all()).isEmpty();
  }

  @Test
  void excludesRevokedNodeUntilItRejoinsWithNewKeys() throws IOException {
    var before = NodeIdentity.load(temp.resolve("edge4"));

    assertThat(enrollment.revoke("edge4")).isEqualTo(before.signer().key());

    var published = published();
    var view = view(published);
    assertThat(view.isRevoked(before.signer().key())).isTrue();
    var old = before.grant();
    assertThat(view.acceptsTlsPeer(old, old.fabricAddress(), old.ikeKey()))
        .as("an edge accepts the revoked key")
        .isFalse();
    assertThat(view.grants().values()).noneMatch(one -> one.payload().name().equals("edge4"));
    assertThat(stage("edge4", published)).isEqualTo(NodeInventoryEntry.Stage.REVOKED);
    assertThat(enrollment.revoke("edge4")).as("revoking a second time").isNull();

    var grant = join(invite("edge4"), "again");
    assertThat(view(published()).acceptsTlsPeer(old, old.fabricAddress(), grant.ikeKey())).isTrue();

    assertThat(grant.recordKey()).isNotEqualTo(before.signer().key());
    assertThat(grant.fabricAddress()).isEqualTo(before.grant().fabricAddress());
    assertThat(grant.podCidrs()).isEqualTo(before.grant().podCidrs());
    assertThat(grant.communities()).isEqualTo(before.grant().communities());
    assertThat(stage("edge4", published())).isEqualTo(NodeInventoryEntry.Stage.GRANTED);
  }

  /** New keys must not replace a revocation that has not been published yet. */
  @Test
  void rejoinWaitsUntilRevocationIsPublished() throws IOException {
    var registrations = new NodeKeyRegistrationStore(enrollment.authority().registrations());
    var stolen = Objects.requireNonNull(registrations.of("edge4").keys()).recordKey();
    failures.set(2);
    assertThatThrownBy(() -> enrollment.revoke("edge4")).hasMessageContaining("try again");

    assertThatThrownBy(() -> join(invite("edge4"), "again")).hasMessageContaining("try again");
    assertThat(registrations.of("edge4").isRevocationPending()).isTrue();

    assertThat(join(invite("edge4"), "later").name()).isEqualTo("edge4");
    assertThat(
            TrustedFabricView.of(
                    SignedRecordFilters.decoded(published()), enrollment.authority().root())
                .isRevoked(stolen))
        .isTrue();
  }

  @Test
  void rateLimitsWrongSecrets() throws IOException {
    var wrong = of(invite("edge1"), "edge1", Bytes.of(new byte[16]));
    for (int i = 0; i < FloodLimits.MAX_ENROLL_FAILURES; i++) {
      assertThatThrownBy(() -> join(wrong, "guess")).hasMessageContaining("secret");
    }
    assertThatThrownBy(() -> join(wrong, "guess")).hasMessageContaining("try again in a minute");
    now.set(now.get().plus(Duration.ofMinutes(1)));
    assertThatThrownBy(() -> join(wrong, "guess")).hasMessageContaining("secret");
  }

  @Test
  void allowsOnlyOneListenerAtATime() throws IOException {
    assertThat(open()).isNull();
  }

  private JoinHttpsServer listen() throws IOException {
    return Objects.requireNonNull(open());
  }

  private @Nullable JoinHttpsServer open() throws IOException {
    return JoinHttpsServer.open(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        enrollment,
        ServiceAccountJoinValidator.NONE,
        now::get);
  }

  private InvitationIssuer issuer() throws IOException {
    return new InvitationIssuer(enrollment, List.of("127.0.0.1:" + listener.port()));
  }

  /** Creates an invitation and parses it from its token, as the invited host does. */
  private NodeInvitation invite(String node) throws IOException {
    return NodeInvitation.parse(issuer().invite(node, HOUR, now.get()).token());
  }

  private NodeGrant join(NodeInvitation invitation, String directory) throws IOException {
    return new NodeInvitationJoiner(invitation, temp.resolve(directory)).join();
  }

  private String tryJoin(NodeInvitation invitation, String directory) {
    try {
      join(invitation, directory);
      return "joined";
    } catch (IOException failure) {
      return String.valueOf(failure.getMessage());
    }
  }

  private InvitationState invitationState(String node) throws IOException {
    return enrollment.authority().invitations().of(node).orElseThrow();
  }

  private static NodeInvitation of(NodeInvitation from, String node, Bytes secret) {
    return new NodeInvitation(
        node,
        from.fabric(),
        from.addresses(),
        from.serverFingerprint(),
        from.expiresAt(),
        from.root(),
        from.authority(),
        from.ca(),
        secret);
  }

  private static NodeInvitation at(NodeInvitation from, int port) {
    return new NodeInvitation(
        from.node(),
        from.fabric(),
        List.of("127.0.0.1:" + port),
        from.serverFingerprint(),
        from.expiresAt(),
        from.root(),
        from.authority(),
        from.ca(),
        from.secret());
  }

  private static String secret(NodeInvitation invitation) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(invitation.secret().toArray());
  }

  private List<SignedRecord> published() throws IOException {
    var all =
        new ArrayList<>(
            offline(enrollment.authority())
                .await(enrollment.authority().with(enrollment.manifests()), _ -> true)
                .records());
    all.add(enrollment.authority().trust());
    return all;
  }

  private TrustedFabricView view(List<SignedRecord> published) throws IOException {
    return TrustedFabricView.of(
        published.stream().flatMap(record -> record.decode().stream()).toList(),
        enrollment.authority().root());
  }

  private NodeInventoryEntry.Stage stage(String node, List<SignedRecord> records)
      throws IOException {
    return NodeInventory.read(enrollment, records, now.get()).nodes().stream()
        .filter(each -> each.name().equals(node))
        .findFirst()
        .orElseThrow()
        .stage();
  }

  /**
   * Performs a mutual TLS handshake, as Akka cluster nodes do, and returns the client's
   * certificate.
   */
  static X509Certificate handshake(Path client, Path server) throws Exception {
    var factory = TlsContexts.of(TlsStores.in(server)).getServerSocketFactory();
    try (var serverSocket = (SSLServerSocket) factory.createServerSocket(0)) {
      serverSocket.setNeedClientAuth(true);
      var clientCertificate =
          CompletableFuture.supplyAsync(() -> {
            try (var socket = (SSLSocket) serverSocket.accept()) {
              socket.startHandshake();
              return (X509Certificate) socket.getSession().getPeerCertificates()[0];
            } catch (IOException failure) {
              throw new UncheckedIOException(failure);
            }
          });
      var clientFactory = TlsContexts.of(TlsStores.in(client)).getSocketFactory();
      try (var socket =
          (SSLSocket)
              clientFactory.createSocket(
                  InetAddress.getLoopbackAddress(), serverSocket.getLocalPort())) {
        socket.startHandshake();
        return clientCertificate.join();
      }
    }
  }
}
