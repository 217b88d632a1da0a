// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.protobuf.CodedOutputStream;
import io.selvedge.driver.PodSource;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.plan.service.RunningPod.Readiness;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which sources a node trusts for information about its pods, using a fake container runtime and a fake kubelet. {@code roll.sh} covers a real containerd and a real kubelet.
 */
class HostPodsTest {
    private static final IpAddress ADDRESS = IpAddress.parse("10.244.1.7");

    @TempDir private Path folder = Path.of("");
    private final List<ServerSocketChannel> servers = new ArrayList<>();
    private final Map<String, byte[]> answers = new ConcurrentHashMap<>();

    @BeforeEach
    void lease() throws IOException {
        Files.writeString(
                Files.createDirectory(folder.resolve("leases")).resolve("10.244.1.7"),
                "s1\r\neth0");
        Files.createDirectory(folder.resolve("results"));
        answers.put(
                "ListPodSandbox",
                message(
                        1,
                        message(
                                1,
                                "s1",
                                2,
                                message(1, "till-0", 3, "shop"),
                                5,
                                message(1, "app", 2, "till"))));
        answers.put("ListContainers", message(1, message(2, "s1")));
        answers.put("PodSandboxStatus", message(1, message(5, message(1, "10.244.1.7"))));
    }

    @AfterEach
    void close() throws IOException {
        for (var server : servers) {
            server.close();
        }
    }

    @Test
    void theRuntimeKnowsLabelsAndWhetherAnythingRuns() throws IOException {
        listen("cri");
        assertThat(read())
                .isEqualTo(
                        new PodSource.Reading(
                                "the runtime",
                                List.of(till(Map.of("app", "till"), Readiness.UNKNOWN))));
        answers.put("ListContainers", message());
        assertThat(read().pods()).containsExactly(till(Map.of("app", "till"), Readiness.UNREADY));
    }

    @Test
    void theKubeletKnowsReadinessButNotOfAFormerLife() throws IOException {
        listen("cri");
        listen("kubelet");
        for (var address : List.of("10.244.1.7", "10.244.1.8")) {
            answers.put(
                    "ListPods",
                    message(
                            1,
                            message(
                                    1,
                                    message(1, "till-0", 3, "shop"),
                                    3,
                                    message(2, message(1, "Ready", 2, "True"), 6, address))));
            assertThat(read().pods())
                    .extracting(RunningPod::readiness)
                    .containsExactly(address.endsWith("7") ? Readiness.READY : Readiness.UNKNOWN);
        }
    }

    @Test
    void aRuntimeThatKnowsNoPodOfOursIsNotBelieved() throws IOException {
        listen("cri");
        answers.put("ListPodSandbox", message());
        assertThat(pods().read()).isNull();
        result("lo");
        assertThat(read())
                .isEqualTo(
                        new PodSource.Reading(
                                "CNI's results", List.of(till(Map.of(), Readiness.UNKNOWN))));
    }

    @Test
    void aRuntimeIsAskedAgainForAddressesThatItHadYetToGiveAndWaitedForWhenItFails()
            throws IOException {
        listen("cri");
        result("lo");
        var pods = pods();
        var whole = Objects.requireNonNull(answers.put("PodSandboxStatus", message(1, message())));
        assertThat(Objects.requireNonNull(pods.read()).pods().getFirst().addresses()).isEmpty();
        answers.put("PodSandboxStatus", whole);
        assertThat(Objects.requireNonNull(pods.read()).pods().getFirst().addresses())
                .containsExactly(ADDRESS);
        answers.clear();
        assertThat(pods.read()).isNull();
    }

    @Test
    void aResultWhoseCableIsGoneIsOfAFormerBoot() throws IOException {
        result("veth-gone");
        Files.writeString(folder.resolve("results/selvedge-s2-eth0"), "{\"containerId\":");
        assertThat(read().pods()).isEmpty();
    }

    @Test
    void whateverARuntimeAnswersIsTakenOrPassedOver() throws IOException {
        listen("cri");
        var random = new Random(1);
        var good = Map.copyOf(answers);
        for (int i = 0; i < 300; i++) {
            good.forEach((method, answer) -> {
                var other = answer.clone();
                if (random.nextBoolean()) {
                    other[random.nextInt(other.length)] = (byte) random.nextInt();
                }
                answers.put(method, other);
            });
            assertThatCode(pods()::read).doesNotThrowAnyException();
        }
    }

    private static RunningPod till(Map<String, String> labels, Readiness readiness) {
        return new RunningPod("shop", "till-0", List.of(ADDRESS), labels, readiness);
    }

    private void result(String device) throws IOException {
        Files.writeString(
                folder.resolve("results/selvedge-s1-eth0"),
"""
{"containerId":"s1","cniArgs":[["K8S_POD_NAMESPACE","shop"],["K8S_POD_NAME","till-0"]],
 "result":{"interfaces":[{"name":"%s"},{"name":"eth9","sandbox":"/n"}],"ips":[{"address":"10.244.1.7/24"}]}}
"""
                        .formatted(device));
    }

    private HostPods pods() {
        return new HostPods(
                folder.resolve("leases"),
                List.of(folder.resolve("cri")),
                List.of(folder.resolve("kubelet")),
                folder.resolve("results"));
    }

    private PodSource.Reading read() {
        return Objects.requireNonNull(pods().read());
    }

    private void listen(String name) throws IOException {
        var server =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                        .bind(UnixDomainSocketAddress.of(folder.resolve(name)));
        servers.add(server);
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    while (server.isOpen()) {
                        try (var client = server.accept()) {
                            respond(client);
                        } catch (IOException ended) {
                            // The client disconnected, or the server was closed.
                        }
                    }
                });
    }

    /**
     * Answers a gRPC request with a single HTTP/2 DATA frame that ends the stream.
     */
    private void respond(SocketChannel client) throws IOException {
        var question = ByteBuffer.allocate(2_048);
        client.read(question);
        var text = new String(question.array(), StandardCharsets.ISO_8859_1);
        for (var each : answers.entrySet()) {
            if (text.contains("/" + each.getKey() + "\0")) {
                var body = each.getValue();
                client.write(
                        ByteBuffer.allocate(14 + body.length)
                                .putInt((5 + body.length) << 8)
                                .put((byte) 1)
                                .putInt(1)
                                .put((byte) 0)
                                .putInt(body.length)
                                .put(body)
                                .flip());
            }
        }
    }

    /**
     * Encodes a protobuf message. The arguments are pairs of a field number and a value, which is a string or an encoded message.
     */
    private static byte[] message(Object... fields) throws IOException {
        var bytes = new ByteArrayOutputStream();
        var out = CodedOutputStream.newInstance(bytes);
        for (int i = 0; i < fields.length; i += 2) {
            out.writeByteArray(
                    (int) fields[i],
                    fields[i + 1] instanceof String text
                            ? text.getBytes(StandardCharsets.UTF_8)
                            : (byte[]) fields[i + 1]);
        }
        out.flush();
        return bytes.toByteArray();
    }
}
