// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import static io.selvedge.driver.testing.FakeGrpcServer.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.selvedge.driver.RunningPodLister;
import io.selvedge.driver.testing.FakeGrpcServer;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.RunningPod;
import io.selvedge.plan.service.RunningPod.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which sources a node trusts for information about its pods, using a fake container runtime
 * and a fake kubelet. {@code roll.sh} covers a real containerd and a real kubelet.
 */
class HostRunningPodListerTest {
  private static final IpAddress ADDRESS = IpAddress.parse("10.244.1.7");

  @TempDir private Path directory = Path.of("");
  private final FakeGrpcServer server = new FakeGrpcServer();
  private final Map<String, byte[]> responses = server.responses();

  @BeforeEach
  void setUp() throws IOException {
    Files.writeString(
        Files.createDirectory(directory.resolve("leases")).resolve("10.244.1.7"), "s1\r\neth0");
    Files.createDirectory(directory.resolve("results"));
    responses.put(
        "ListPodSandbox",
        message(
            1,
            message(1, "s1", 2, message(1, "till-0", 3, "shop"), 5, message(1, "app", 2, "till"))));
    responses.put("ListContainers", message(1, message(2, "s1")));
    responses.put("PodSandboxStatus", message(1, message(5, message(1, "10.244.1.7"))));
  }

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @Test
  void readsLabelsAndContainerStateFromRuntime() throws IOException {
    listen("cri");
    assertThat(read())
        .isEqualTo(
            new RunningPodLister.Snapshot(
                "the runtime", List.of(tillPod(Map.of("app", "till"), Readiness.UNKNOWN))));
    responses.put("ListContainers", message());
    assertThat(read().pods()).containsExactly(tillPod(Map.of("app", "till"), Readiness.UNREADY));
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
            new RunningPodLister.Snapshot(
                "the CNI result cache", List.of(tillPod(Map.of(), Readiness.UNKNOWN))));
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

  @ParameterizedTest
  @ValueSource(strings = {"multus/results", "cache/results"})
  void readsCniResultsOfMultusAndCriDockerd(String cache) throws IOException {
    writeCniResult("lo");
    var own = directory.resolve("results/selvedge-s1-eth0");
    Files.copy(own, Files.createDirectories(directory.resolve(cache)).resolve("selvedge-s1-eth0"));
    assertThat(read().pods()).containsExactly(tillPod(Map.of(), Readiness.UNKNOWN));
    Files.delete(own);
    Files.delete(directory.resolve("results"));
    assertThat(read().pods()).containsExactly(tillPod(Map.of(), Readiness.UNKNOWN));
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

  private HostRunningPodLister pods() {
    return new HostRunningPodLister(
        directory.resolve("leases"),
        List.of(directory.resolve("cri")),
        List.of(directory.resolve("kubelet")),
        directory.resolve("results"));
  }

  private RunningPodLister.Snapshot read() {
    return Objects.requireNonNull(pods().read());
  }

  private void listen(String name) throws IOException {
    server.listen(directory.resolve(name));
  }
}
