// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.intent.manifest.IntentTexts;
import io.selvedge.join.Impostor;
import io.selvedge.join.InvitationJoin;
import io.selvedge.join.JoinEndpoint;
import io.selvedge.join.JoinRefused;
import io.selvedge.join.TokenJoining;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.pki.IkeKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the enrollment of edges with service account tokens from a real API server. Each test uses different nodes.
 */
@Tag("kubernetes")
class TokenEnrolmentIT {
    private static final String AUDIENCE = "selvedge.io/beijing";
    private static final int SINGLES = 4;
    private static final int CROWD = Integer.getInteger("enrolment.edges", 5);
    private static final String MANIFESTS = IntentTexts.fabricOf(SINGLES + CROWD);

    @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

    @TempDir private static Path folder = Path.of("");

    @SuppressWarnings("NullAway.Init") // initialized by start() before any test runs
    private static LoneCloud cloud;

    @BeforeAll
    static void start() throws IOException {
        Deployment.apply(KUBERNETES.get());
        KUBERNETES.get().apply(MANIFESTS);
        cloud =
                new LoneCloud(
                        folder,
                        IntentTexts.fabricOf(0),
                        KUBERNETES.get().kubeconfigOf("selvedge", "cloud"));
        awaitWanted("node1", true);
    }

    @AfterAll
    static void end() throws IOException {
        if (cloud != null) {
            cloud.close();
            kubectl("delete", "nodes,fabrics,pods", "--all", "--wait=false");
        }
    }

    @Test
    void aPodsTokenMakesItsNodeOnceAndALaterOneRetiresThatKey() throws Exception {
        Deployment.pod(KUBERNETES.get(), "agent", "node1");
        var token = token("agent", AUDIENCE, "Pod", "agent-node1");
        var first = join(token, "first");
        assertThat(first.name()).isEqualTo("node1");
        assertThat(join(tokenOf("node1"), "first"))
                .as("a later start of the agent keeps the grant")
                .isEqualTo(first);
        assertRefused(token, "was used already");
        assertRefused(signed(token, claims -> claims, clusterKeys()), "was used already");

        var second = join(tokenOf("node1"), "reinstalled");
        assertThat(second.fabricAddress()).isEqualTo(first.fabricAddress());
        assertThat(cloud.believed().isRevoked(first.recordKey())).isTrue();
        assertThat(folder.resolve("authority/tokens/node1"))
                .content()
                .contains(first.recordKey().hex(), second.recordKey().hex());
        Rights.requireExactly(KUBERNETES.get(), "selvedge-enrolment");
    }

    @Test
    void otherTokensAreRefusedWithTheReason() throws Exception {
        var good = tokenOf("node2");
        assertRefused(
                token("agent", "selvedge.io/shanghai", "Node", "node2"),
                "is invalid for the target audiences");
        assertRefused(
                token("cloud", AUDIENCE, "Node", "node2"),
                "take one of the service account selvedge:agent");
        assertRefused(tokenOf("node0"), "node0 is no edge");
        assertRefused(
                signed(
                        good,
                        claims -> claims.replaceAll("\"exp\":\\d+", "\"exp\":1"),
                        clusterKeys()),
                "has expired");
        assertRefused(
                signed(good, claims -> claims, IkeKeys.generate(new SecureRandom())),
                "Kubernetes does not take this token");
        var tampered =
                changed(good, claims -> claims.replace("node2", "node3"))
                        + good.substring(good.lastIndexOf('.'));
        assertRefused(tampered, "Kubernetes does not take this token");
        var unbound = kubectl("create", "token", "agent", "--audience", AUDIENCE);
        assertThatThrownBy(() -> join(unbound, "unbound"))
                .hasMessageContaining("no token that is bound to a Node");
        assertThatThrownBy(() -> askAs("node2", unbound)).hasMessageContaining("has no node-name");
        assertThatThrownBy(() -> askAs("node3", good))
                .hasMessage("this token is of node2, and gets nothing for node3");
        var now = cloud.inviting().entrance();
        var former =
                new JoinEndpoint(
                        now.fabric(),
                        now.askAt(),
                        now.server(),
                        now.root(),
                        now.authority(),
                        now.server());
        assertThatThrownBy(() -> Impostor.ask(former, "node2", good, folder.resolve("late")))
                .hasMessageContaining("has another CA by now");
        assertThat(folder.resolve("authority/registrations/node2.properties")).doesNotExist();
    }

    @Test
    void aNodeThatIsMadeAnewIsAnother() throws IOException {

        var before = join(tokenOf("node3"), "recreated");
        kubectl("delete", "node/node3");
        awaitWanted("node3", false);
        KUBERNETES.get().apply(MANIFESTS);
        awaitWanted("node3", true);

        assertThat(join(tokenOf("node3"), "recreated").recordKey()).isNotEqualTo(before.recordKey());
        assertThat(cloud.believed().isRevoked(before.recordKey())).isTrue();
    }

    @Test
    void aStolenMachineStaysOutAlsoWhenAnotherHasItsName() throws IOException {
        var inviting = cloud.inviting();
        join(tokenOf("node4"), "stolen");
        inviting.enrolment().revoke("node4");
        assertRefused(tokenOf("node4"), "node4 was revoked");
        new InvitationJoin(
                        inviting.invite("node4", Duration.ofHours(1), Instant.now()),
                        folder.resolve("spare"))
                .join();
        assertRefused(tokenOf("node4"), "node4 was revoked");
        Files.delete(folder.resolve("authority/token-leave/node4")); // this file is missing after the authority
                                                                     // is rebuilt
        assertRefused(tokenOf("node4"), "node4 was revoked");
        inviting.readmit("node4", Instant.now());
        assertThat(join(tokenOf("node4"), "found").name()).isEqualTo("node4");
    }

    /**
     * The system property {@code enrolment.edges} sets the number of edges.
     */
    @Test
    void manyJoinAtOnce() throws Exception {
        var machines = new ArrayList<Callable<NodeGrant>>();
        for (int i = 1; i <= CROWD; i++) {
            var node = "node" + (SINGLES + i);
            var token = tokenOf(node);
            machines.add(() -> join(token, node));
        }
        long began = System.nanoTime();
        var addresses = new HashSet<IpAddress>();
        try (var threads = Executors.newCachedThreadPool()) {
            for (var joined : threads.invokeAll(machines)) {
                addresses.add(joined.get().fabricAddress());
            }
        }
        assertThat(addresses).hasSize(CROWD);
        System.out.printf(
                "FIGURE %d edges joined at once in %.1f s%n",
                CROWD, (System.nanoTime() - began) / 1e9);
    }

    private static void assertRefused(String token, String reason) {
        assertThatThrownBy(() -> join(token, "refused"))
                .isInstanceOf(JoinRefused.class)
                .hasMessageContaining(reason);
        assertThat(folder.resolve("authority/refused.log"))
                .content()
                .contains(reason)
                .doesNotContain(token);
    }

    private static NodeGrant join(String token, String machine) throws IOException {
        var file = Files.writeString(folder.resolve(machine + ".token"), token);
        return new TokenJoining(
                        JoinEndpoint.parse(cloud.inviting().entrance().text()),
                        file,
                        folder.resolve(machine))
                .join();
    }

    private static void askAs(String node, String token) throws IOException {
        Impostor.ask(cloud.inviting().entrance(), node, token, folder.resolve("impostor"));
    }

    private static void awaitWanted(String node, boolean wanted) {
        await().atMost(Duration.ofMinutes(2))
                .until(() ->
                        cloud.inviting().enrolment().standing().nodes().containsKey(node)
                                == wanted);
    }

    private static String tokenOf(String node) throws IOException {
        return token("agent", AUDIENCE, "Node", node);
    }

    private static String token(String account, String audience, String kind, String name)
            throws IOException {
        return kubectl(
                "create",
                "token",
                account,
                "--audience",
                audience,
                "--bound-object-kind",
                kind,
                "--bound-object-name",
                name);
    }

    /**
     * Returns the cluster's token signing keys. The API server does not issue expired tokens, so the test signs them itself.
     */
    private static IkeKeys clusterKeys() throws IOException {
        return IkeKeys.fromPem(Files.readString(KUBERNETES.get().folder().path("tokens.key")));
    }

    private static String signed(String token, UnaryOperator<String> change, IkeKeys by)
            throws GeneralSecurityException {
        var said = changed(token, change);
        var signature = Signature.getInstance("SHA256withECDSAinP1363Format");
        signature.initSign(by.privateKey());
        signature.update(said.getBytes(StandardCharsets.UTF_8));
        return said
                + "."
                + Base64.getUrlEncoder().withoutPadding().encodeToString(signature.sign());
    }

    /**
     * Returns the token's header and modified claims, without a signature.
     */
    private static String changed(String token, UnaryOperator<String> change) {
        var parts = token.split("\\.", -1);
        var claims =
                change.apply(
                        new String(
                                Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8));
        return parts[0]
                + "."
                + Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString(claims.getBytes(StandardCharsets.UTF_8));
    }

    private static String kubectl(String... arguments) throws IOException {
        return KUBERNETES
                .get()
                .kubectl(
                        Stream.concat(Stream.of("--namespace=selvedge"), Stream.of(arguments))
                                .toArray(String[]::new))
                .strip();
    }
}
