// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kubernetes.KubernetesServer;
import io.selvedge.testkit.SharesFixture;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the objects and the cleanup of a connectivity test on a real API server. A fake kubelet
 * writes the status of the pods.
 */
@Tag("apiserver")
@SharesFixture("control-plane")
class ConnectivityTestRunnerIT {
  @RegisterExtension static final KubernetesServer KUBERNETES = new KubernetesServer();

  private static final String NAMESPACES = "/api/v1/namespaces";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The clock of the run. It advances only where a test needs a timeout to expire. */
  private final AtomicLong nanoClock = new AtomicLong();

  private final List<String> progress = new CopyOnWriteArrayList<>();
  private final Set<String> secrets = ConcurrentHashMap.newKeySet();
  private final KubeApiClient client;

  ConnectivityTestRunnerIT() throws IOException {
    client = new KubeApiClient(new KubeApiConnectionConfig(KUBERNETES.get().kubeconfig()));
  }

  @AfterEach
  void closeClient() {
    client.close();
  }

  @Test
  void runsAllRoundsAndDeletesOnlyItsOwnAndAbandonedNamespaces() throws Exception {
    var kubernetes = KUBERNETES.get();
    var _ = kubernetes.apply("apiVersion: v1\nkind: Namespace\nmetadata: { name: selvedge }");
    var _ =
        kubernetes.kubectl(
            "-n", "selvedge", "create", "secret", "generic", "registry", "--from-literal=a=b");
    createNamespace("selvedge-test-killed", Instant.now().minusSeconds(120));
    createNamespace("selvedge-test-running", Instant.now().plus(TIMEOUT));

    var results = runWithKubelet(newRun("image"));

    assertThat(results).noneMatch(result -> result.outcome() == Outcome.FAILED);
    assertThat(
            results.stream()
                .filter(result -> result.outcome() == Outcome.PASSED)
                .map(ConnectivityCheckResult::test))
        .contains(ConnectivityTestKind.values());
    assertThat(secrets).containsExactly("registry");
    assertThat(activeNamespaces()).containsExactly("selvedge-test-running");
    var _ = kubernetes.kubectl("-n", "selvedge", "delete", "secret", "registry");
    var _ = kubernetes.kubectl("delete", "namespace", "selvedge-test-running", "--wait=false");
  }

  @Test
  void failsAndCleansUpIfAServerNeverStarts() throws Exception {
    var results = runWithKubelet(newRun("missing"));

    assertThat(results)
        .noneMatch(result -> result.outcome() == Outcome.PASSED)
        .anyMatch(result -> result.message().contains("on edge2 did not start: ImagePullBackOff"));
    assertThat(activeNamespaces()).isEmpty();
    assertThat(testPods()).isEmpty();
  }

  @Test
  void forcesDeletionOnlyOnNodesThatAreNotReadyOrAfterTheTimeout() throws Exception {
    createNode("edge1", "True");
    createNode("edge2", "Unknown");
    var run = newRun("image");
    var running = new FutureTask<>(run::run);
    Thread.ofVirtual().start(running);
    await().atMost(TIMEOUT).until(() -> testPods().size() == 3);

    run.abort();

    assertThat(testPods())
        .singleElement()
        .satisfies(pod -> {
          assertThat(pod.at("/spec/nodeName").asText()).isEqualTo("edge1");
          assertThat(pod.at("/metadata/deletionGracePeriodSeconds").asInt()).isPositive();
        });
    assertThat(activeNamespaces()).isEmpty();
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          nanoClock.addAndGet(Duration.ofSeconds(10).toNanos());
          return running.isDone();
        });
    assertThat(testPods()).isEmpty();
    var _ = client.send("DELETE", "/api/v1/nodes", null);
  }

  private void createNode(String name, String ready) throws IOException {
    var node = KubeObjects.create("v1", "Node", name);
    node.withArray("/status/conditions").addObject().put("type", "Ready").put("status", ready);
    var _ = client.send("POST", "/api/v1/nodes", node);
  }

  private ConnectivityTestRunner newRun(String imageOfEdge2) {
    var facts =
        new ConnectivityTestInputs(
            "beijing",
            List.of(
                host("cloud1", "connector", "image"),
                host("edge1", "edge", "image"),
                host("edge2", "edge", imageOfEdge2)),
            Map.of(),
            List.of(),
            List.of(),
            List.of(),
            "",
            1,
            true,
            List.of("registry"));
    var plan =
        ConnectivityPlanner.plan(facts, null, ConnectivityTestKind.parse(List.of()), Set.of());
    return new ConnectivityTestRunner(
        plan,
        List.of(new ConnectivityTestRunner.TargetCluster(client, facts)),
        TIMEOUT,
        nanoClock::get,
        progress::add);
  }

  private static TestNode host(String name, String role, String image) {
    return new TestNode("beijing", name, name, Set.of(role), "", Set.of(), false, false, image);
  }

  private List<ConnectivityCheckResult> runWithKubelet(ConnectivityTestRunner run)
      throws Exception {
    var running = new FutureTask<>(run::run);
    Thread.ofVirtual().start(running);
    await()
        .atMost(TIMEOUT.multipliedBy(2))
        .until(() -> {
          for (var pod : testPods()) {
            if (!pod.path("status").has("containerStatuses")) {
              start(pod);
            }
          }
          return running.isDone();
        });
    assertThat(progress).noneMatch(line -> line.contains("failed to clean up"));
    return running.get();
  }

  private void start(ObjectNode pod) throws IOException {
    var namespace = NAMESPACES + "/" + pod.at("/metadata/namespace").asText();
    client.list(namespace + "/secrets").forEach(secret -> secrets.add(KubeObjects.name(secret)));
    var arguments = KubeObjects.texts(pod.at("/spec/containers/0/args"));
    var status = pod.withObject("status");
    var state =
        status.withArray("containerStatuses").addObject().put("name", "probe").putObject("state");
    if (pod.at("/spec/containers/0/image").asText().equals("missing")) {
      state.putObject("waiting").put("reason", "ImagePullBackOff");
    } else if (arguments.getFirst().equals("serve")) {
      var address =
          "10.244.0." + (1 + Integer.parseInt(KubeObjects.name(pod).substring("echo-".length())));
      status.put("podIP", address).withArray("podIPs").addObject().put("ip", address);
      state.putObject("running");
    } else {
      var policies =
          client.list(
              namespace.replace("/api/v1", "/apis/networking.k8s.io/v1") + "/networkpolicies");
      var message = new StringBuilder();
      for (var probe : arguments.subList(3, arguments.size())) {
        var words = probe.split(" ", -1);
        boolean responds =
            !words[1].equals("closed")
                && (policies.isEmpty()
                    || policies.stream().anyMatch(policy -> allows(policy, pod, words[4])));
        message.append(words[0]).append(responds == words[1].equals("open") ? " ok\n" : " fail\n");
      }
      state.putObject("terminated").put("exitCode", 0).put("message", message.toString());
    }
    var _ =
        client.send("PUT", "%s/pods/%s/status".formatted(namespace, KubeObjects.name(pod)), pod);
    if (state.has("waiting")) {
      nanoClock.addAndGet(TIMEOUT.toNanos());
    }
  }

  private static boolean allows(JsonNode policy, JsonNode client, String port) {
    var rule = policy.at("/spec/ingress/0");
    return rule.at("/ports/0/port").asText().equals(port)
        && (!rule.has("from")
            || rule.at("/from/0/podSelector/matchLabels").equals(client.at("/metadata/labels")));
  }

  private void createNamespace(String name, Instant heartbeat) throws IOException {
    var namespace = KubeObjects.create("v1", "Namespace", name);
    namespace.withObject("/metadata/labels").put(ConnectivityTestNamespace.LABEL, "true");
    namespace
        .withObject("/metadata/annotations")
        .put(ConnectivityTestNamespace.HEARTBEAT, heartbeat.toString());
    var _ = client.send("POST", NAMESPACES, namespace);
  }

  private List<ObjectNode> testPods() throws IOException {
    return client.list(
        "/api/v1/pods?fieldSelector=spec.serviceAccountName%3D"
            + ConnectivityTestManifests.ACCOUNT);
  }

  private List<String> activeNamespaces() throws IOException {
    return client.list(NAMESPACES + "?labelSelector=" + ConnectivityTestNamespace.LABEL).stream()
        .filter(namespace -> !namespace.path("metadata").has("deletionTimestamp"))
        .map(KubeObjects::name)
        .toList();
  }
}
