// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.disk.AtomicFile;
import io.selvedge.intent.manifest.SampleManifests;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.renewal.CertificateRenewal;
import io.selvedge.node.renewal.NodeCertificateManager;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.status.ActiveProblems;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.Certificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests certificate renewal and CA rollover on real enrollment directories. Each round uses a new
 * {@link CertificateRenewer}, as after a crash of the authority.
 */
class CertificateRenewerTest {
  private static final Duration LIFETIME = Duration.ofDays(90);

  private final Set<String> unreachable = new HashSet<>();
  private final List<String> delivered = new ArrayList<>();
  private final ActiveProblems problems = new ActiveProblems();
  private Instant now = Instant.now();
  private CertificateLifetime lifetime = new CertificateLifetime(Duration.ZERO);
  private boolean losesReceipts;
  @TempDir private Path temp;
  private AuthorityDirectory authority;
  private List<NodeGrant> nodes;

  @BeforeEach
  void enroll() throws IOException {
    var random = new SecureRandom();
    authority =
        AuthorityDirectory.create(
            temp.resolve("authority"),
            RootKeyDirectory.create(temp.resolve("root"), random).signer(),
            "beijing",
            random);
    var intent = Files.createDirectory(temp.resolve("intent"));
    Files.writeString(intent.resolve("all.yaml"), SampleManifests.fabricOf(1));
    var offline =
        new OfflineNodeGrantIssuer(
            JournalSettings.parse("h2", "", authority.path()), new TreeSet<>());
    nodes =
        new NodeEnrollmentAdmin(authority, intent, offline)
            .enroll(
                new TreeMap<>(
                    Map.of("node0", temp.resolve("node0"), "node1", temp.resolve("node1"))))
            .grants();
  }

  @Test
  void renewsBeforeExpiryAndImmediatelyAfterLongOutage() throws Exception {
    now = now.minus(LIFETIME).minusSeconds(60);
    assertThat(round()).as("renewals when certificates have no lifetime").isEmpty();
    lifetime = new CertificateLifetime(LIFETIME);
    assertThat(round()).hasSize(2);
    now = now.plus(Duration.ofDays(44));
    assertThat(round()).isEmpty();
    unreachable.add("node1");
    now = now.plus(Duration.ofDays(17));
    assertThat(round()).containsExactly("node0");

    now = Instant.now();
    ownCertificate("node1").checkExpiry();
    assertThat(problems.faults().get("certificate"))
        .contains("expired at", "connection to the authority");
    unreachable.clear();
    assertThat(round()).containsExactly("node1");
    assertThat(problems.all()).isEmpty();

    lifetime = new CertificateLifetime(Duration.ZERO);
    round();
    assertThat(handshake().getNotAfter()).isEqualTo(Certificates.NO_EXPIRY);
  }

  @Test
  void spreadsRenewalsOfNodesThatJoinedTogether() {
    var midWindow = now.plus(Duration.ofDays(52));
    assertThat(
            IntStream.range(0, 1_000)
                .filter(jitter ->
                    new CertificateLifetime(LIFETIME)
                        .isRenewalDue(now.plus(LIFETIME), jitter, midWindow))
                .count())
        .isBetween(400L, 600L);
  }

  @Test
  void rolloverWaitsForAllNodesAndKeepsThemConnected() throws Exception {
    var previousCa = authority.issuer().certificate();
    var rollover = new CaRollover(authority);
    for (var step :
        List.of(
            CaRollover.RolloverStep.ADD,
            CaRollover.RolloverStep.REISSUE,
            CaRollover.RolloverStep.DROP)) {
      rollover.start(now);
      unreachable.add("node1");
      assertThat(round()).containsExactly("node0");
      unreachable.clear();
      losesReceipts = true;
      assertThat(round()).containsExactly("node1");
      assertThat(rollover.step()).isEqualTo(step);
      losesReceipts = false;
      assertThat(round()).containsExactly("node1");
    }
    assertThat(rollover.step()).isEqualTo(CaRollover.RolloverStep.NONE);
    assertThat(round()).isEmpty();
    assertThat(TlsContexts.trusted(TlsStores.in(temp.resolve("node1"))))
        .containsExactly(authority.issuer().certificate())
        .doesNotContain(previousCa);
  }

  @Test
  void rejectsRenewalFromUntrustedSignerOrCa() throws Exception {
    var ca = List.of(authority.issuer().certificate());
    var right = new CertificateRenewal(authority.certificate(nodes.getLast()), ca);
    var edge = NodeIdentity.load(temp.resolve("node1")).signer();
    var forged =
        right
            .line(edge, authority.issuer())
            .replace(edge.key().hex(), authority.signer().key().hex());
    for (var line :
        List.of(right.line(edge, authority.issuer()), forged, CertificateRenewal.PREFIX)) {
      assertThat(ownCertificate("node1").install(line))
          .endsWith("the renewal is not signed by a trusted authority");
    }
    assertThat(ownCertificate("node0").install(right.line(authority.signer(), authority.issuer())))
        .endsWith("the certificate is not for this node's key");

    var other = CertificateAuthority.create("beijing", now, new SecureRandom());
    var smuggled =
        new CertificateRenewal(right.certificate(), List.of(ca.getFirst(), other.certificate()));
    assertThat(ownCertificate("node1").install(smuggled.line(authority.signer(), other)))
        .endsWith("the renewal is not signed by a CA that the node trusts");
    AtomicFile.writeSecret(authority.path().resolve("ca.key"), other.keyPem());
    AtomicFile.writeSecret(authority.path().resolve("ca.crt"), other.certificatePem());
    assertThatThrownBy(this::round)
        .hasMessageContaining("do not match the CAs that this node trusts");
  }

  /**
   * Runs one renewal round, checks that the two nodes still complete a TLS handshake, and returns
   * the nodes that received a renewal.
   */
  private List<String> round() throws Exception {
    delivered.clear();
    assertThat(
            new CertificateRenewer(authority, lifetime, this::deliver, temp.resolve("node0"))
                .renewDue(() -> nodes, node -> !unreachable.contains(node), now))
        .isEmpty();
    handshake();
    return delivered;
  }

  private X509Certificate handshake() throws Exception {
    return NodeInvitationJoinerTest.handshake(temp.resolve("node1"), temp.resolve("node0"));
  }

  private CompletionStage<String> deliver(IpAddress address, String line) {
    var node =
        nodes.stream()
            .filter(each -> each.fabricAddress().equals(address))
            .findFirst()
            .orElseThrow()
            .name();
    delivered.add(node);
    var answer = ownCertificate(node).install(line);
    return losesReceipts
        ? CompletableFuture.failedStage(new TimeoutException())
        : CompletableFuture.completedStage(answer);
  }

  private NodeCertificateManager ownCertificate(String node) {
    try {
      return new NodeCertificateManager(
          temp.resolve(node), authority.signer().key()::equals, problems);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
