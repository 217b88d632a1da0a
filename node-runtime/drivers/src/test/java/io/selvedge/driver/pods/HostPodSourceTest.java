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
 * Tests which sources a node trusts for information about its pods, using a fake container runtime
 * and a fake kubelet. {@code roll.sh} covers a real containerd and a real kubelet.
 */
class HostPodSourceTest {
    private static final IpAddress ADDRESS = IpAddress.parse("10.244.1.7");

    @TempDir private Path directory = Path.of("");
    private final List<ServerSocketChannel> servers = new ArrayList<>();
    private final Map<String, byte[]> responses = new ConcurrentHashMap<>();

    @BeforeEach
    void setUp() throws IOException {
        Files.writeString(
                Files.createDirectory(directory.resolve("leases")).resolve("10.244.1.7"),
                "s1\r\neth0");
        Files.createDirectory(directory.resolve("results"));
        responses.put(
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
        responses.put("ListContainers", message(1, message(2, "s1")));
        responses.put("PodSandboxStatus", message(1, message(5, message(1, "10.244.1.7"))));
    }

    @AfterEach
    void close() throws IOException {
        for (var server : servers) {
            server.close();
        }
    }

    @Test
    void readsLabelsAndContainerStateFromRuntime() throws IOException {
        listen("cri");
        assertThat(read())
                .isEqualTo(
                        new PodSource.Snapshot(
                                "the runtime",
                                List.of(tillPod(Map.of("app", "till"), Readiness.UNKNOWN))));
        responses.put("ListContainers", message());
        assertThat(read().pods())
                .containsExactly(tillPod(Map.of("app", "till"), Readiness.UNREADY));
    }

    @Test
    void usesKubeletReadinessOnlyWhenPodAddressMatches() throws IOException {
        listen("cri");
        listen("kubelet");
        for (var address : List.of("10.244.1.7", "10.244.1.8")) {
            responses.put(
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
    void fallsBackToCniResultsWhenRuntimeListsNoLeasedPod() throws IOException {
        listen("cri");
        responses.put("ListPodSandbox", message());
        assertThat(pods().read()).isNull();
        writeCniResult("lo");
        assertThat(read())
                .isEqualTo(
                        new PodSource.Snapshot(
                                "the CNI result cache",
                                List.of(tillPod(Map.of(), Readiness.UNKNOWN))));
    }

    @Test
    void retriesMissingAddressesAndReturnsNullWhenRuntimeFails() throws IOException {
        listen("cri");
        writeCniResult("lo");
        var pods = pods();
        var fullStatus =
                Objects.requireNonNull(responses.put("PodSandboxStatus", message(1, message())));
        assertThat(Objects.requireNonNull(pods.read()).pods().getFirst().addresses()).isEmpty();
        responses.put("PodSandboxStatus", fullStatus);
        assertThat(Objects.requireNonNull(pods.read()).pods().getFirst().addresses())
                .containsExactly(ADDRESS);
        responses.clear();
        assertThat(pods.read()).isNull();
    }

    @Test
    void ignoresCniResultWhoseVethIsGone() throws IOException {
        writeCniResult("veth-gone");
        Files.writeString(directory.resolve("results/selvedge-s2-eth0"), "{\"containerId\":");
        assertThat(read().pods()).isEmpty();
    }

    @Test
    void toleratesCorruptRuntimeResponses() throws IOException {
        listen("cri");
        var random = new Random(1);
        var good = Map.copyOf(responses);
        for (int i = 0; i < 300; i++) {
            good.forEach((method, response) -> {
                var corrupted = response.clone();
                if (random.nextBoolean()) {
                    corrupted[random.nextInt(corrupted.length)] = (byte) random.nextInt();
                }
                responses.put(method, corrupted);
            });
            assertThatCode(pods()::read).doesNotThrowAnyException();
        }
    }

    private static RunningPod tillPod(Map<String, String> labels, Readiness readiness) {
        return new RunningPod("shop", "till-0", List.of(ADDRESS), labels, readiness);
    }

    private void writeCniResult(String device) throws IOException {
        Files.writeString(
                directory.resolve("results/selvedge-s1-eth0"),
"""
{"containerId":"s1","cniArgs":[["K8S_POD_NAMESPACE","shop"],["K8S_POD_NAME","till-0"]],
 "result":{"interfaces":[{"name":"%s"},{"name":"eth9","sandbox":"/n"}],"ips":[{"address":"10.244.1.7/24"}]}}
"""
                        .formatted(device));
    }

    private HostPodSource pods() {
        return new HostPodSource(
                directory.resolve("leases"),
                List.of(directory.resolve("cri")),
                List.of(directory.resolve("kubelet")),
                directory.resolve("results"));
    }

    private PodSource.Snapshot read() {
        return Objects.requireNonNull(pods().read());
    }

    private void listen(String name) throws IOException {
        var server =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                        .bind(UnixDomainSocketAddress.of(directory.resolve(name)));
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

    /** Answers a gRPC request with a single HTTP/2 DATA frame that ends the stream. */
    private void respond(SocketChannel client) throws IOException {
        var request = ByteBuffer.allocate(2_048);
        client.read(request);
        var text = new String(request.array(), StandardCharsets.ISO_8859_1);
        for (var each : responses.entrySet()) {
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
     * Encodes a protobuf message. The arguments are pairs of a field number and a value, which is a
     * string or an encoded message.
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
