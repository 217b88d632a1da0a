// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.join.Invitation;
import io.selvedge.join.InvitationJoin;
import io.selvedge.join.JoinRefused;
import io.selvedge.join.JoinRequest;
import io.selvedge.join.NodeFolder;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.Identity;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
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
import java.util.Objects;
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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests hosts joining the fabric with invitations, over real TLS on the loopback interface.
 */
class JoiningTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
    private final AtomicInteger failures = new AtomicInteger();

    @TempDir private Path temp;
    private NodeEnrolment enrolment;
    private JoinListener listener;

    @BeforeEach
    void startAnswering() throws IOException {
        var random = new SecureRandom();
        var root = RootFolder.make(temp.resolve("root"), random);
        var authority =
                AuthorityFolder.make(temp.resolve("authority"), root.signer(), "beijing", random);
        Files.createDirectory(temp.resolve("intent"));
        for (var name : List.of("fabric.yaml", "nodes.yaml", "communities.yaml")) {
            Files.copy(
                    Path.of("../../examples/demo").resolve(name),
                    temp.resolve("intent").resolve(name));
        }
        var journal = JournalSettings.parse("h2", "", authority.folder());
        var offline = new OfflineAuthority(journal, new TreeSet<>());
        enrolment =
                new NodeEnrolment(
                        authority,
                        temp.resolve("intent"),
                        (folders, decided) -> {
                            if (failures.getAndDecrement() > 0) {
                                throw new IOException("injected failure: try again");
                            }
                            return offline.await(folders, decided);
                        });
        var folders = new TreeMap<String, Path>();
        folders.put("cloud1", temp.resolve("cloud1"));
        folders.put("edge4", temp.resolve("edge4"));
        enrolment.enrol(folders);
        listener = listen("cloud1");
    }

    @AfterEach
    void stopAnswering() throws IOException {
        listener.close();
    }

    @Test
    void anOperatorKeepsInvitedWhoHasYetToJoinAndNobodyWhoWasRevoked() throws Exception {
        var byHand = invite("edge2");
        var inviting =
                new InvitationIssuer(
                        enrolment,
                        byHand.askAt(),
                        Identity.load(temp.resolve("cloud1")).grant().ikeKey());
        var edges = List.of("edge1", "edge2", "edge4");
        var first = inviting.keepInvited(edges, Instant.now());
        assertThat(first).map(Invitation::node).containsExactly("edge1");
        assertThat(inviting.keepInvited(edges, Instant.now().plus(HOUR.dividedBy(2))))
                .isEqualTo(first);
        join(byHand, "edge2");

        var next = inviting.keepInvited(edges, first.getFirst().until());
        assertThatThrownBy(() -> join(first.getFirst(), "late")).isInstanceOf(JoinRefused.class);
        join(next.getFirst(), "edge1");
        assertThat(inviting.keepInvited(edges, Instant.now())).isEmpty();

        enrolment.revoke("edge1");
        assertThat(inviting.keepInvited(edges, Instant.now())).isEmpty();
        inviting.readmit("edge1", Instant.now());
        join(inviting.keepInvited(edges, Instant.now()).getFirst(), "readmitted");
    }

    @Test
    void aMachineJoinsAndStartsFromItsFolder() throws Exception {
        var invitation = invite("edge1");

        var grant = join(invitation, "edge1");

        var identity = Identity.load(temp.resolve("edge1"));
        assertThat(identity.grant()).isEqualTo(grant);
        assertThat(grant.name()).isEqualTo("edge1");
        assertThat(grant.possession().size()).as("the grant proves possession of both keys").isPositive();
        assertThat(identity.root()).isEqualTo(invitation.root());
        var certificate = shake(temp.resolve("edge1"), temp.resolve("cloud1"));
        assertThat(certificate.getSubjectAlternativeNames())
                .extracting(name -> String.valueOf(name.get(1)))
                .contains("edge1", grant.fabricAddress().toString());
        assertThat(invited("edge1").hasJoined()).isTrue();
        assertThat(invited("edge1").text()).doesNotContain(secret(invitation));
        var same = new InvitationJoin(invitation, temp.resolve("edge1"));
        assertThat(same.isFulfilled()).isTrue();
        var later = new InvitationJoin(invite("edge2"), temp.resolve("edge1"));
        assertThat(later.isFulfilled()).as("fulfilled by a different invitation").isFalse();
        same.settle();
        assertThat(same.isFulfilled()).isFalse();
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
    void anInvitationLetsOneMachineIn() throws IOException {
        var invitation = invite("edge1");

        var joined = new ConcurrentLinkedQueue<String>();
        try (var machines = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var folder : List.of("one", "two", "three")) {
                machines.execute(() -> joined.add(tried(invitation, folder)));
            }
        }

        assertThat(joined).containsOnlyOnce("joined");
        assertThat(joined)
                .filteredOn(outcome -> !outcome.equals("joined"))
                .hasSize(2)
                .allMatch(outcome -> outcome.contains("was used already"));
    }

    @Test
    void whatEndedOrIsAnothersLetsNobodyIn() throws IOException {
        var invitation = invite("edge1");

        assertThatThrownBy(() -> join(of(invitation, "edge2", invitation.secret()), "other-name"))
                .isInstanceOf(JoinRefused.class)
                .hasMessageContaining("no invitation of edge2 has this secret");
        assertThatThrownBy(
                        () -> join(of(invitation, "edge1", Bytes.of(new byte[16])), "other-secret"))
                .isInstanceOf(JoinRefused.class)
                .hasMessageContaining("no invitation of edge1 has this secret");
        invite("edge1");
        assertThatThrownBy(() -> join(invitation, "replaced")).isInstanceOf(JoinRefused.class);
        var late = invite("edge2");
        now.set(now.get().plus(HOUR));
        assertThatThrownBy(() -> join(late, "late"))
                .isInstanceOf(JoinRefused.class)
                .hasMessageContaining("ended at")
                .hasMessageContaining("selvedge invite edge2");
        assertThat(enrolment.authority().registrations().resolve("edge1.properties"))
                .doesNotExist();
    }

    @Test
    void aClockThatWasNeverSetIsNamed() throws IOException {
        var invitation = invite("edge1");
        var early = InstantSource.fixed(Instant.EPOCH);
        assertThatThrownBy(
                        () -> new InvitationJoin(invitation, temp.resolve("edge1"), early).join())
                .hasMessageContaining("set the clock");

        assertThat(join(invitation, "edge1").name()).isEqualTo("edge1");
    }

    @Test
    void whoIsTakenOutOfTheManifestsIsToldSoAndKeepsItsInvitation() throws IOException {
        var invitation = invite("edge1");
        var nodes = temp.resolve("intent/nodes.yaml");
        var text = Files.readString(nodes);
        Files.writeString(nodes, text.replace("name: edge1\n", "name: edge8\n"));
        assertThatThrownBy(() -> join(invitation, "edge1"))
                .hasMessageContaining("declares no node edge1")
                .hasMessageContaining("add the node");

        Files.writeString(nodes, text);

        assertThat(join(invitation, "edge1").name()).isEqualTo("edge1");
    }

    /**
     * Every node has a certificate from the fabric's CA, so the CA alone must not suffice to receive the secret.
     */
    @Test
    void anotherNodeInTheMiddleLearnsNothing() throws IOException {
        var invitation = invite("edge1");
        listener.close();
        listener = listen("edge4");

        assertThatThrownBy(() -> join(at(invitation, listener.port()), "edge1"))
                .isInstanceOf(ConnectException.class)
                .hasMessageContaining("another server answers");

        assertThat(invited("edge1").usedBy()).isNull();
        assertThat(temp.resolve("edge1")).doesNotExist();
    }

    @Test
    void whoAsksAgainAfterACrashIsTheSameNode() throws IOException {
        var invitation = invite("edge1");
        failures.set(1);
        assertThatThrownBy(() -> join(invitation, "edge1")).hasMessageContaining("try again");
        var key = Objects.requireNonNull(invited("edge1").usedBy());
        listener.close();
        listener = listen("cloud1");

        join(at(invitation, listener.port()), "edge1");

        assertThat(Identity.load(temp.resolve("edge1")).signer().key()).isEqualTo(key);
    }

    /**
     * A host must be able to retry when the response is lost.
     */
    @Test
    void theSameRequestHasTheSameAnswer() throws IOException {
        var invitation = invite("edge1");
        var node = NodeFolder.begin(temp.resolve("edge1"), new SecureRandom());
        var registrar = new Registrar(enrolment, now::get);

        var answer = registrar.admit(request(invitation, node, node)).text();

        assertThat(registrar.admit(request(invitation, node, node)).text()).isEqualTo(answer);
    }

    @Test
    void whoDoesNotProveItsKeysSpendsNoInvitation() throws IOException {
        var invitation = invite("edge1");
        var node = NodeFolder.begin(temp.resolve("edge1"), new SecureRandom());
        var other = NodeFolder.begin(temp.resolve("other"), new SecureRandom());

        assertThatThrownBy(() ->
                        new Registrar(enrolment, now::get).admit(request(invitation, node, other)))
                .hasMessageContaining("does not prove");

        assertThat(invited("edge1").usedBy()).isNull();
    }

    private static JoinRequest request(Invitation invitation, NodeFolder node, NodeFolder ike) {
        return new JoinRequest(
                invitation.node(),
                invitation.secret(),
                node.record().recordKey(),
                CertificateRequest.make(invitation.fabric(), invitation.node(), ike.ike()),
                node.possession(invitation.authority()));
    }

    @Test
    void onlyWantedNodesWithoutKeysAreInvited() throws IOException {
        assertThatThrownBy(() -> invite("edge77")).hasMessageContaining("declares no node edge77");
        assertThatThrownBy(() -> invite("edge4")).hasMessageContaining("selvedge revoke edge4");
        assertThatThrownBy(() -> inviting().invite("edge1", Duration.ofDays(31), now.get()))
                .hasMessageContaining("30 days at most");
        assertThat(enrolment.authority().invitations().all()).isEmpty();
    }

    @Test
    void aRevokedNodeIsOutUntilItsMachineJoinsWithNewKeys() throws IOException {
        var before = Identity.load(temp.resolve("edge4"));

        assertThat(enrolment.revoke("edge4")).isEqualTo(before.signer().key());

        var published = published();
        var view = view(published);
        assertThat(view.isRevoked(before.signer().key())).isTrue();
        assertThat(view.grants().values()).noneMatch(one -> one.payload().name().equals("edge4"));
        assertThat(stage("edge4", published)).isEqualTo(ListedNode.Stage.REVOKED);
        assertThat(enrolment.revoke("edge4")).as("revoking a second time").isNull();

        var grant = join(invite("edge4"), "again");

        assertThat(grant.recordKey()).isNotEqualTo(before.signer().key());
        assertThat(grant.fabricAddress()).isEqualTo(before.grant().fabricAddress());
        assertThat(grant.podCidrs()).isEqualTo(before.grant().podCidrs());
        assertThat(grant.communities()).isEqualTo(before.grant().communities());
        assertThat(stage("edge4", published())).isEqualTo(ListedNode.Stage.GRANTED);
    }

    /**
     * New keys must not replace a revocation that has not been published yet.
     */
    @Test
    void aRevocationThatWasNotPublishedYetIsNotOvertaken() throws IOException {
        failures.set(1);
        assertThatThrownBy(() -> enrolment.revoke("edge4")).hasMessageContaining("try again");

        assertThatThrownBy(() -> join(invite("edge4"), "again"))
                .hasMessageContaining("has not said yet", "selvedge revoke edge4");

        assertThat(enrolment.revoke("edge4")).isNotNull();
        assertThat(join(invite("edge4"), "later").name()).isEqualTo("edge4");
    }

    @Test
    void whoGuessesIsLeftWaiting() throws IOException {
        var wrong = of(invite("edge1"), "edge1", Bytes.of(new byte[16]));
        for (int i = 0; i < FloodLimits.MAX_ENROLL_FAILURES; i++) {
            assertThatThrownBy(() -> join(wrong, "guess")).hasMessageContaining("secret");
        }
        assertThatThrownBy(() -> join(wrong, "guess")).hasMessageContaining("wait a minute");
        now.set(now.get().plus(Duration.ofMinutes(1)));
        assertThatThrownBy(() -> join(wrong, "guess")).hasMessageContaining("secret");
    }

    @Test
    void oneProcessAnswersAtATime() throws IOException {
        assertThat(open("cloud1")).isNull();
    }

    private JoinListener listen(String node) throws IOException {
        return Objects.requireNonNull(open(node));
    }

    private @Nullable JoinListener open(String node) throws IOException {
        return JoinListener.open(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsContexts.of(TlsStores.in(temp.resolve(node))),
                enrolment,
                TokenAdmission.NONE,
                now::get);
    }

    private InvitationIssuer inviting() throws IOException {
        return new InvitationIssuer(
                enrolment,
                List.of("127.0.0.1:" + listener.port()),
                Identity.load(temp.resolve("cloud1")).grant().ikeKey());
    }

    /**
     * Creates an invitation and parses it from its token, as the invited host does.
     */
    private Invitation invite(String node) throws IOException {
        return Invitation.parse(inviting().invite(node, HOUR, now.get()).token());
    }

    private NodeGrant join(Invitation invitation, String folder) throws IOException {
        return new InvitationJoin(invitation, temp.resolve(folder)).join();
    }

    private String tried(Invitation invitation, String folder) {
        try {
            join(invitation, folder);
            return "joined";
        } catch (IOException refused) {
            return String.valueOf(refused.getMessage());
        }
    }

    private InvitationState invited(String node) throws IOException {
        return enrolment.authority().invitations().of(node).orElseThrow();
    }

    private static Invitation of(Invitation from, String node, Bytes secret) {
        return new Invitation(
                node,
                from.fabric(),
                from.askAt(),
                from.server(),
                from.until(),
                from.root(),
                from.authority(),
                from.ca(),
                secret);
    }

    private static Invitation at(Invitation from, int port) {
        return new Invitation(
                from.node(),
                from.fabric(),
                List.of("127.0.0.1:" + port),
                from.server(),
                from.until(),
                from.root(),
                from.authority(),
                from.ca(),
                from.secret());
    }

    private static String secret(Invitation invitation) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(invitation.secret().toArray());
    }

    private List<SignedRecord> published() throws IOException {
        var journal = JournalSettings.parse("h2", "", enrolment.authority().folder());
        var all =
                new ArrayList<>(
                        new OfflineAuthority(journal, new TreeSet<>())
                                .await(enrolment.authority().with(enrolment.manifests()), _ -> true)
                                .records());
        all.add(enrolment.authority().trust());
        return all;
    }

    private View view(List<SignedRecord> published) throws IOException {
        return View.of(
                published.stream().flatMap(record -> record.statement().stream()).toList(),
                enrolment.authority().root());
    }

    private ListedNode.Stage stage(String node, List<SignedRecord> held) throws IOException {
        return NodeInventory.read(enrolment, held, now.get()).nodes().stream()
                .filter(each -> each.name().equals(node))
                .findFirst()
                .orElseThrow()
                .stage();
    }

    /**
     * Performs a mutual TLS handshake, as Akka cluster nodes do, and returns the client's certificate.
     */
    static X509Certificate shake(Path client, Path server) throws Exception {
        var factory = TlsContexts.of(TlsStores.in(server)).getServerSocketFactory();
        try (var door = (SSLServerSocket) factory.createServerSocket(0)) {
            door.setNeedClientAuth(true);
            var proven =
                    CompletableFuture.supplyAsync(() -> {
                        try (var socket = (SSLSocket) door.accept()) {
                            socket.startHandshake();
                            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
                        } catch (IOException refused) {
                            throw new UncheckedIOException(refused);
                        }
                    });
            var dial = TlsContexts.of(TlsStores.in(client)).getSocketFactory();
            try (var socket =
                    (SSLSocket)
                            dial.createSocket(
                                    InetAddress.getLoopbackAddress(), door.getLocalPort())) {
                socket.startHandshake();
                return proven.join();
            }
        }
    }
}
