// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.disk.AtomicFile;
import io.selvedge.intent.manifest.IntentTexts;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.renewal.OwnCertificate;
import io.selvedge.node.renewal.Renewal;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.status.Faults;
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
 * Tests certificate renewal and CA rollover on real enrollment directories. Each round uses a new {@link Renewer}, as after a crash of the authority.
 */
class RenewerTest {
    private static final Duration SPAN = Duration.ofDays(90);

    private final Set<String> away = new HashSet<>();
    private final List<String> delivered = new ArrayList<>();
    private final Faults faults = new Faults();
    private Instant now = Instant.now();
    private Lifetime lifetime = new Lifetime(Duration.ZERO);
    private boolean losesReceipts;
    @TempDir private Path temp;
    private AuthorityFolder authority;
    private List<NodeGrant> nodes;

    @BeforeEach
    void enrol() throws IOException {
        var random = new SecureRandom();
        authority =
                AuthorityFolder.make(
                        temp.resolve("authority"),
                        RootFolder.make(temp.resolve("root"), random).signer(),
                        "beijing",
                        random);
        var intent = Files.createDirectory(temp.resolve("intent"));
        Files.writeString(intent.resolve("all.yaml"), IntentTexts.fabricOf(1));
        var offline =
                new OfflineAuthority(
                        JournalSettings.parse("h2", "", authority.folder()), new TreeSet<>());
        nodes =
                new NodeEnrolment(authority, intent, offline)
                        .enrol(
                                new TreeMap<>(
                                        Map.of(
                                                "node0",
                                                temp.resolve("node0"),
                                                "node1",
                                                temp.resolve("node1"))))
                        .grants();
    }

    @Test
    void certificatesAreRenewedInTimeAndAtOnceAfterALongCut() throws Exception {
        now = now.minus(SPAN).minusSeconds(60);
        assertThat(round()).as("renewals when certificates have no lifetime").isEmpty();
        lifetime = new Lifetime(SPAN);
        assertThat(round()).hasSize(2);
        now = now.plus(Duration.ofDays(44));
        assertThat(round()).isEmpty();
        away.add("node1");
        now = now.plus(Duration.ofDays(17));
        assertThat(round()).containsExactly("node0");

        now = Instant.now();
        own("node1").watch();
        assertThat(faults.standing().get("certificate")).contains("ran out at", "its tunnels stay");
        away.clear();
        assertThat(round()).containsExactly("node1");
        assertThat(faults.standing()).isEmpty();

        lifetime = new Lifetime(Duration.ZERO);
        round();
        assertThat(shake().getNotAfter()).isEqualTo(Certificates.NEVER);
    }

    @Test
    void thoseWhoJoinedTogetherDoNotStayTogether() {
        var amid = now.plus(Duration.ofDays(52));
        assertThat(
                        IntStream.range(0, 1_000)
                                .filter(lot -> new Lifetime(SPAN).isDue(now.plus(SPAN), lot, amid))
                                .count())
                .isBetween(400L, 600L);
    }

    @Test
    void aRolloverWaitsForEachNodeInEachStepAndPartsNone() throws Exception {
        var former = authority.issuer().certificate();
        var rollover = new CaRollover(authority);
        for (var step :
                List.of(CaRollover.Step.ADD, CaRollover.Step.REISSUE, CaRollover.Step.DROP)) {
            rollover.begin(now);
            away.add("node1");
            assertThat(round()).containsExactly("node0");
            away.clear();
            losesReceipts = true;
            assertThat(round()).containsExactly("node1");
            assertThat(rollover.step()).isEqualTo(step);
            losesReceipts = false;
            assertThat(round()).containsExactly("node1");
        }
        assertThat(rollover.step()).isEqualTo(CaRollover.Step.NONE);
        assertThat(round()).isEmpty();
        assertThat(TlsContexts.trusted(TlsStores.in(temp.resolve("node1"))))
                .containsExactly(authority.issuer().certificate())
                .doesNotContain(former);
    }

    @Test
    void nothingComesOfAStrangerOrOfACaThatNobodyKnows() throws Exception {
        var ca = List.of(authority.issuer().certificate());
        var right = new Renewal(authority.certificate(nodes.getLast()), ca);
        var edge = Identity.load(temp.resolve("node1")).signer();
        var forged =
                right.line(edge, authority.issuer())
                        .replace(edge.key().hex(), authority.signer().key().hex());
        for (var line : List.of(right.line(edge, authority.issuer()), forged, Renewal.START)) {
            assertThat(own("node1").take(line)).endsWith("no authority has signed it");
        }
        assertThat(own("node0").take(right.line(authority.signer(), authority.issuer())))
                .endsWith("it is of another key");

        var other = CertificateAuthority.create("beijing", now, new SecureRandom());
        var smuggled =
                new Renewal(right.certificate(), List.of(ca.getFirst(), other.certificate()));
        assertThat(own("node1").take(smuggled.line(authority.signer(), other)))
                .endsWith("no CA that it believes has signed it");
        AtomicFile.writeSecret(authority.folder().resolve("ca.key"), other.keyPem());
        AtomicFile.writeSecret(authority.folder().resolve("ca.crt"), other.certificatePem());
        assertThatThrownBy(this::round).hasMessageContaining("other CAs than this node believes");
    }

    /**
     * Runs one renewal round, checks that the two nodes still complete a TLS handshake, and returns the nodes that received a renewal.
     */
    private List<String> round() throws Exception {
        delivered.clear();
        assertThat(
                        new Renewer(authority, lifetime, this::deliver, temp.resolve("node0"))
                                .round(() -> nodes, node -> !away.contains(node), now))
                .isEmpty();
        shake();
        return delivered;
    }

    private X509Certificate shake() throws Exception {
        return JoiningTest.shake(temp.resolve("node1"), temp.resolve("node0"));
    }

    private CompletionStage<String> deliver(IpAddress address, String line) {
        var node =
                nodes.stream()
                        .filter(each -> each.fabricAddress().equals(address))
                        .findFirst()
                        .orElseThrow()
                        .name();
        delivered.add(node);
        var answer = own(node).take(line);
        return losesReceipts
                ? CompletableFuture.failedStage(new TimeoutException())
                : CompletableFuture.completedStage(answer);
    }

    private OwnCertificate own(String node) {
        try {
            return new OwnCertificate(temp.resolve(node), authority.signer().key()::equals, faults);
        } catch (IOException lost) {
            throw new UncheckedIOException(lost);
        }
    }
}
