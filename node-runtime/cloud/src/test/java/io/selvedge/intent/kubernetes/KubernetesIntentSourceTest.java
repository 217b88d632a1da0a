// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the intent source against a fake API server without objects that responds slowly or with
 * errors, which a real server rarely does.
 */
@Tag("integration")
class KubernetesIntentSourceTest {
  private static final Duration HEARTBEAT = Duration.ofMillis(100);
  private static final Duration WATCH_TIMEOUT = Duration.ofMinutes(10);
  private static final String LIST =
      """
      {"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": "7"}, "items": []}
      """;
  private static final String BOOKMARK =
      """
      {"type": "BOOKMARK", "object": {"apiVersion": "v1", "kind": "Node", "metadata": {"resourceVersion": "7"}}}
      """;

  private final List<IntentSourceReadResult> updates = new CopyOnWriteArrayList<>();
  private final List<List<IntentObjectKind>> requestedKinds = new CopyOnWriteArrayList<>();
  private final List<String> nodeWatches = new CopyOnWriteArrayList<>();
  private final AtomicInteger lists = new AtomicInteger();
  private final AtomicInteger heartbeats = new AtomicInteger();
  private final CountDownLatch testFinished = new CountDownLatch(1);
  private final HttpServer server;
  private volatile Duration heartbeatDelay = Duration.ZERO;
  private volatile String denied = "none";
  private volatile String services = "[]";
  private volatile String policies = "[]";
  private volatile List<DeclaredManifestObject> stored = List.of();
  private volatile int errorStatus = 403;
  private volatile Duration watchDuration = Duration.ofHours(1);
  private volatile int serverVersion = 7;
  private volatile Instant now = Instant.EPOCH;
  @TempDir private Path directory = Path.of("");

  KubernetesIntentSourceTest() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  }

  @BeforeEach
  void start() {
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::answer);
    server.start();
  }

  @AfterEach
  void stop() {
    testFinished.countDown();
    server.stop(0);
  }

  private void answer(HttpExchange exchange) throws IOException {
    var query = List.of(exchange.getRequestURI().getQuery().split("&"));
    boolean watches = query.contains("watch=true");
    try (exchange) {
      if (query.contains("limit=1")) {
        heartbeats.incrementAndGet();
        testFinished.await(heartbeatDelay.toMillis(), TimeUnit.MILLISECONDS);
      } else if (!watches) {
        lists.incrementAndGet();
      }
      if (exchange.getRequestURI().getPath().endsWith(denied)) {
        exchange.sendResponseHeaders(errorStatus, -1);
        return;
      }
      exchange.sendResponseHeaders(200, 0);
      var body = exchange.getResponseBody();
      var path = exchange.getRequestURI().getPath();
      var items =
          path.endsWith("/services")
              ? services
              : path.endsWith("/networkpolicies") ? policies : "[]";
      body.write(
          (watches ? BOOKMARK : LIST)
              .replace("7", Integer.toString(serverVersion))
              .replace("[]", items)
              .getBytes(StandardCharsets.UTF_8));
      body.flush();
      if (watches) {
        if (path.endsWith("/nodes")) {
          nodeWatches.add(query.toString());
        }
        testFinished.await(watchDuration.toMillis(), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private KubernetesIntentSource source() throws IOException {
    var kubeconfig =
        Files.writeString(
            directory.resolve("kubeconfig"),
            """
            apiVersion: v1
            kind: Config
            clusters: [{ name: test, cluster: { server: "http://127.0.0.1:%d" } }]
            users: [{ name: user, user: { token: none } }]
            contexts: [{ name: test, context: { cluster: test, user: user } }]
            current-context: test
            """
                .formatted(server.getAddress().getPort()));
    return new KubernetesIntentSource(
        new KubeApiConnectionConfig(kubeconfig),
        EnumSet.allOf(IntentObjectKind.class),
        kinds -> {
          requestedKinds.add(kinds);
          return stored;
        },
        version(),
        0.1,
        KubernetesObjectListener.NONE);
  }

  private ResourceVersionCheckpointFile version() {
    return new ResourceVersionCheckpointFile(directory.resolve("version"));
  }

  @Test
  void keepsRunningWhenListenerThrowsError() throws IOException {
    try (var source = source()) {
      source.start(now -> {
        updates.add(now);
        if (updates.size() == 1) {
          throw new StackOverflowError("simulates an object that is nested too deeply");
        }
      });
      await().atMost(Duration.ofSeconds(20)).until(() -> updates.size() == 2);
    }
    assertThat(updates).allMatch(IntentSourceReadResult.Snapshot.class::isInstance);
  }

  /** After a restart, a policy below the stored version that is not stored would be ignored. */
  @Test
  void storesTheVersionOfPoliciesOnlyAfterThePoliciesAreStored() throws IOException {
    policies =
        """
        [{"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "spec": {},
          "metadata": {"namespace": "shop", "name": "deny-all", "resourceVersion": "5"}}]
        """;
    try (var source = source()) {
      source.start(updates::add, HEARTBEAT, WATCH_TIMEOUT, () -> now);
      await().atMost(Duration.ofSeconds(20)).until(() -> heartbeats.get() > 0);
      assertThat(version().of(IntentObjectKind.POLICY).read()).isZero();

      stored = ((IntentSourceReadResult.Snapshot) updates.getLast()).declarations();

      await()
          .atMost(Duration.ofSeconds(20))
          .until(() -> version().of(IntentObjectKind.POLICY).read() == 7);
    }
    // Only the start may visit the stored Services.
    assertThat(requestedKinds)
        .filteredOn(kinds -> kinds.contains(IntentObjectKind.SERVICE))
        .hasSize(1);
  }

  @Test
  void continuesFromLastVersionWithoutListingWhenWatchesTimeOut() throws IOException {
    watchDuration = Duration.ofSeconds(1);
    try (var source = source()) {
      source.start(updates::add, HEARTBEAT, watchDuration, () -> now);
      await().atMost(Duration.ofSeconds(40)).until(() -> !nodeWatches.isEmpty());
      serverVersion = 9;

      await()
          .atMost(Duration.ofSeconds(40))
          .until(() -> nodeWatches.getLast().contains("resourceVersion=9"));
      int before = heartbeats.get();
      await().atMost(Duration.ofSeconds(40)).until(() -> heartbeats.get() > before + 1);
      now = now.plusSeconds(2);
      await().atMost(Duration.ofSeconds(40)).until(() -> version().read() == 9);
    }

    assertThat(lists).hasValue(IntentObjectKind.values().length);
  }

  /** A watch ends early if the server restarts. */
  @Test
  void listsAgainWhenWatchEndsBeforeItsTimeout() throws IOException {
    watchDuration = Duration.ZERO;
    try (var source = source()) {
      source.start(updates::add);

      await()
          .atMost(Duration.ofSeconds(40))
          .until(() -> lists.get() > IntentObjectKind.values().length);
    }
  }

  @Test
  void listsAgainOnlyWhenSlowServerExceedsResponseTimeout() throws IOException {
    heartbeatDelay = Duration.ofHours(1);
    // The bookmarks of the renewed watches make the source read the clock.
    watchDuration = Duration.ofSeconds(1);
    try (var source = source()) {
      source.start(updates::add, HEARTBEAT, watchDuration, () -> now);
      await().atMost(Duration.ofSeconds(40)).until(() -> heartbeats.get() == 1);

      now = now.plusSeconds(14);
      int before = nodeWatches.size();
      await().atMost(Duration.ofSeconds(40)).until(() -> nodeWatches.size() > before + 1);
      assertThat(lists).hasValue(IntentObjectKind.values().length);
      assertThat(updates).hasSize(1);

      now = now.plusSeconds(2);
      await()
          .atMost(Duration.ofSeconds(40))
          .until(() -> lists.get() > IntentObjectKind.values().length);
    }
  }

  /** A permission can be missing after an upgrade whose RBAC rules were not applied. */
  @Test
  void keepsWatchingOtherKindsWhenOnePermissionIsMissing() throws IOException {
    denied = "/clusters";
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofSeconds(20)).until(() -> !updates.isEmpty());
    }
    assertThat(updates.getFirst())
        .isInstanceOf(IntentSourceReadResult.Snapshot.class)
        .asString()
        .contains("no permission to list and watch clusters.fabedge.io");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 404, 500})
  void unsupportedKindThatCannotBeListedDoesNotBlockTheIntent(int code) throws IOException {
    errorStatus = code;
    denied = "/adminnetworkpolicies";
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofSeconds(20)).until(() -> !updates.isEmpty());
    }
    assertThat(((IntentSourceReadResult.Snapshot) updates.getFirst()).rejections())
        .hasSize(code == 404 ? 0 : 1);
  }

  @Test
  void missingClusterCrdDoesNotBlockTheIntent() throws IOException {
    errorStatus = 404;
    denied = "/clusters";
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofSeconds(20)).until(() -> !updates.isEmpty());
    }
    assertThat(updates.getFirst()).isInstanceOf(IntentSourceReadResult.Snapshot.class);
  }

  @Test
  void namesMissingCommunityCrd() throws IOException {
    errorStatus = 404;
    denied = "/communities";
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofSeconds(20)).until(() -> !updates.isEmpty());
    }
    assertThat(updates.getFirst())
        .isInstanceOf(IntentSourceReadResult.Unreadable.class)
        .asString()
        .contains("communities.fabedge.io is not installed");
  }

  @Test
  void readsLoadBalancerAddressFromServiceStatus() throws IOException {
    services =
        """
        [{"apiVersion": "v1", "kind": "Service",
          "metadata": {"namespace": "shop", "name": "till", "resourceVersion": "6"},
          "spec": {"type": "LoadBalancer", "clusterIP": "10.96.0.5", "ports": [{"port": 80}]},
          "status": {"loadBalancer": {"ingress": [{"ip": "203.0.113.7"}]}}}]
        """;
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofSeconds(20)).until(() -> !updates.isEmpty());
    }
    assertThat(updates.getFirst()).asString().contains("loadBalancerIps=[203.0.113.7]");
  }

  @Test
  void persistsLatestResourceVersion() throws IOException {
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofSeconds(20)).until(() -> version().read() == 7);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {410, 429, 500})
  void retriesFailedListInsteadOfTreatingItAsEmpty(int code) throws IOException {
    errorStatus = code;
    denied = "clusters";
    try (var source = source()) {
      source.start(updates::add);
      await().atMost(Duration.ofMinutes(1)).until(() -> !updates.isEmpty());
      assertThat(updates).allMatch(IntentSourceReadResult.Unreadable.class::isInstance);

      denied = "none";
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> updates.getLast() instanceof IntentSourceReadResult.Snapshot);
    }
  }
}
