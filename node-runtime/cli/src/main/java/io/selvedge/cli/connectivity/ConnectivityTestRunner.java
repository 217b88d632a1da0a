// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.cli.connectivity.ConnectivityCheckResult.Outcome;
import io.selvedge.cli.connectivity.ConnectivityProbeCheck.ClientPodRound;
import io.selvedge.cli.connectivity.ConnectivityProbeCheck.Probe;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs a connectivity plan: starts an echo server on each node, runs the client pods round by
 * round, and deletes all objects afterwards, also if the process is interrupted.
 */
final class ConnectivityTestRunner {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** The longest time for a pod to start, which includes pulling its image. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);

  /** The time that Services, DNS and policies have to take effect. */
  private static final Duration RETRY_PERIOD = Duration.ofSeconds(30);

  /** The longest run of a client pod: two retry periods, each with its last attempts. */
  private static final Duration CLIENT_TIMEOUT = RETRY_PERIOD.multipliedBy(2).plusSeconds(30);

  /** A cluster in which the test creates pods. */
  record TargetCluster(KubeApiClient client, ConnectivityTestInputs facts) {}

  private record PodRef(TestNode host, String name) {}

  private final ConnectivityTestPlan plan;
  private final Duration timeout;
  private final LongSupplier nanoClock;
  private final Consumer<String> progress;
  private final long deadline;
  private final Map<String, ConnectivityTestNamespace> namespaces = new LinkedHashMap<>();
  private final Map<String, List<String>> pullSecrets = new HashMap<>();
  private final Map<TestNode, ConnectivityProbeCheck.EchoServer> servers = new HashMap<>();
  private final Map<TestNode, String> startFailures = new HashMap<>();
  private final Map<Probe, ConnectivityProbeCheck.ProbeResult> answers = new HashMap<>();
  private int clientCount;

  ConnectivityTestRunner(
      ConnectivityTestPlan plan,
      List<TargetCluster> targets,
      Duration timeout,
      LongSupplier nanoClock,
      Consumer<String> progress) {
    this.plan = plan;
    this.timeout = timeout;
    this.nanoClock = nanoClock;
    this.progress = progress;
    this.deadline = nanoClock.getAsLong() + timeout.toNanos();
    for (var target : targets) {
      var name = target.facts().name();
      if (plan.hosts().stream().anyMatch(host -> host.cluster().equals(name))) {
        namespaces.put(name, new ConnectivityTestNamespace(target.client(), nanoClock, progress));
        pullSecrets.put(name, target.facts().pullSecrets());
      }
    }
  }

  List<ConnectivityCheckResult> run() throws IOException {
    var cleanup = new Thread(this::abort, "connectivity-cleanup");
    Runtime.getRuntime().addShutdownHook(cleanup);
    try {
      for (var entry : namespaces.entrySet()) {
        entry.getValue().open(pullSecrets.getOrDefault(entry.getKey(), List.of()));
      }
      startServers();
      var results = runChecks();
      namespaces.values().forEach(ConnectivityTestNamespace::deleteAbandoned);
      return results;
    } finally {
      namespaces.values().stream()
          .filter(ConnectivityTestNamespace::delete)
          .toList()
          .forEach(ConnectivityTestNamespace::awaitDeletion);
      try {
        Runtime.getRuntime().removeShutdownHook(cleanup);
      } catch (IllegalStateException shuttingDown) {
        // The hook is already running, and deleting twice is harmless.
      }
    }
  }

  /** Deletes the test's objects without waiting. The JVM calls this method on Ctrl-C. */
  void abort() {
    progress.accept("interrupted; deleting the test pods");
    namespaces.values().forEach(ConnectivityTestNamespace::delete);
  }

  private void startServers() throws IOException {
    var clusterIps = new LinkedHashMap<PodRef, List<String>>();
    for (var host : plan.hosts()) {
      if (host.image().isEmpty()) {
        startFailures.put(host, "the Fabric has no spec.workloads.image; specify --image");
        continue;
      }
      var name = "echo-" + clusterIps.size();
      var namespace = namespace(host);
      progress.accept("starting %s/%s on %s".formatted(namespace.name(), name, host.name()));
      namespace.create(
          "pods", ConnectivityTestManifests.server(name, host, pullSecrets(host), timeout));
      List<String> addresses = List.of();
      if (needsServices(host)) {
        namespace.create("services", ConnectivityTestManifests.service(name, true));
        var service = namespace.create("services", ConnectivityTestManifests.service(name, false));
        addresses = KubeObjects.texts(service.at("/spec/clusterIPs"));
      }
      clusterIps.put(new PodRef(host, name), addresses);
    }
    var pods = await(clusterIps.keySet(), START_TIMEOUT, pod -> isServing(pod) || hasEnded(pod));
    pods.forEach((ref, pod) -> {
      if (isServing(pod)) {
        servers.put(
            ref.host(),
            new ConnectivityProbeCheck.EchoServer(
                namespace(ref.host()).name(),
                ref.name(),
                byFamily(pod.at("/status/podIPs").findValuesAsText("ip")),
                byFamily(clusterIps.getOrDefault(ref, List.of()))));
      } else {
        startFailures.put(ref.host(), ConnectivityTestManifests.describe(pod));
      }
    });
  }

  private boolean needsServices(TestNode host) {
    return plan.paths().stream()
        .filter(path -> path.to().equals(host))
        .flatMap(path -> path.tests().stream())
        .anyMatch(test -> test == ConnectivityTestKind.SERVICE || test == ConnectivityTestKind.DNS);
  }

  private List<ConnectivityCheckResult> runChecks() throws IOException {
    var results = new ArrayList<ConnectivityCheckResult>();
    var checks = new ArrayList<ConnectivityProbeCheck>();
    for (var path : plan.paths()) {
      var broken = path.hosts().stream().filter(startFailures::containsKey).findFirst();
      var own =
          broken.isPresent()
              ? List.<ConnectivityProbeCheck>of()
              : ConnectivityProbeCheck.of(path, host -> Objects.requireNonNull(servers.get(host)));
      checks.addAll(own);
      var problem =
          broken
              .map(host ->
                  "the server pod on %s did not start: %s"
                      .formatted(host.label(), startFailures.get(host)))
              .orElse("the client and the server have no IP family in common");
      for (var test : path.tests()) {
        if (own.stream().noneMatch(check -> check.test() == test)) {
          results.add(ConnectivityCheckResult.of(test, path, "test pods", Outcome.FAILED, problem));
        }
      }
    }
    for (var round : ClientPodRound.values()) {
      runRound(round, checks);
    }
    checks.forEach(check -> results.add(check.evaluate(answers)));
    results.addAll(plan.known());
    return results;
  }

  private void runRound(ClientPodRound round, List<ConnectivityProbeCheck> checks)
      throws IOException {
    var byHost =
        checks.stream()
            .filter(check -> !check.hasFailedControl(answers))
            .flatMap(check -> check.probes().stream())
            .filter(probe -> probe.round() == round)
            .distinct()
            .collect(Collectors.groupingBy(Probe::from, LinkedHashMap::new, Collectors.toList()));
    if (byHost.isEmpty() || nanoClock.getAsLong() - deadline >= 0) {
      return;
    }
    progress.accept("checking " + round.subject());
    if (round == ClientPodRound.DENY || round == ClientPodRound.ALLOW) {
      namespace(byHost.keySet().iterator().next())
          .create(
              "networkpolicies",
              round == ClientPodRound.DENY
                  ? ConnectivityTestManifests.denyPolicy()
                  : ConnectivityTestManifests.allowPolicy());
    }
    var clients = new LinkedHashMap<PodRef, List<Probe>>();
    for (var entry : byHost.entrySet()) {
      var host = entry.getKey();
      var all = entry.getValue();
      for (int from = 0; from < all.size(); from += ConnectivityTestManifests.MAX_PROBES_PER_POD) {
        var probes =
            all.subList(
                from, Math.min(all.size(), from + ConnectivityTestManifests.MAX_PROBES_PER_POD));
        var name = "client-" + clientCount++;
        namespace(host)
            .create(
                "pods",
                ConnectivityTestManifests.client(
                    name, probes, pullSecrets(host), timeout, RETRY_PERIOD));
        clients.put(new PodRef(host, name), probes);
      }
    }
    await(clients.keySet(), START_TIMEOUT.plus(CLIENT_TIMEOUT), ConnectivityTestRunner::hasEnded)
        .forEach((ref, pod) -> {
          var probes = clients.getOrDefault(ref, List.of());
          // Probes that --timeout has cut short get no answer, and are reported as such.
          if (hasEnded(pod) || nanoClock.getAsLong() - deadline < 0) {
            for (int id = 0; id < probes.size(); id++) {
              answers.put(probes.get(id), ConnectivityTestManifests.answer(pod, id));
            }
          }
        });
  }

  /** Returns the pods when all of them meet a condition, or in their last state at the timeout. */
  private Map<PodRef, JsonNode> await(Set<PodRef> refs, Duration limit, Predicate<JsonNode> done)
      throws IOException {
    long start = nanoClock.getAsLong();
    while (true) {
      long now = nanoClock.getAsLong();
      boolean expired = now - deadline >= 0 || now - start >= limit.toNanos();
      try {
        var pods = read(refs);
        if (expired || pods.values().stream().allMatch(done)) {
          return pods;
        }
      } catch (IOException failed) {
        // The API server may be unreachable briefly, which does not affect the pods.
        if (expired) {
          throw failed;
        }
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private Map<PodRef, JsonNode> read(Set<PodRef> refs) throws IOException {
    var pods = new HashMap<PodRef, JsonNode>();
    for (var entry : namespaces.entrySet()) {
      var listed = entry.getValue().pods();
      for (var ref : refs) {
        if (ref.host().cluster().equals(entry.getKey())) {
          pods.put(ref, listed.getOrDefault(ref.name(), KubeApiClient.JSON.missingNode()));
        }
      }
    }
    return pods;
  }

  private static boolean isServing(JsonNode pod) {
    return pod.at("/status/containerStatuses/0/state").has("running")
        && !pod.at("/status/podIPs").isEmpty();
  }

  private static boolean hasEnded(JsonNode pod) {
    return pod.isMissingNode()
        || pod.at("/status/containerStatuses/0/state").has("terminated")
        || pod.at("/status/phase").asText().equals("Failed");
  }

  private static Map<String, String> byFamily(List<String> addresses) {
    var families = new TreeMap<String, String>();
    addresses.forEach(
        address -> families.putIfAbsent(ConnectivityProbeCheck.family(address), address));
    return families;
  }

  private ConnectivityTestNamespace namespace(TestNode host) {
    return Objects.requireNonNull(namespaces.get(host.cluster()));
  }

  private List<String> pullSecrets(TestNode host) {
    return pullSecrets.getOrDefault(host.cluster(), List.of());
  }
}
