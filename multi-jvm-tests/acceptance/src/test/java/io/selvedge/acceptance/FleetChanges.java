// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * Changes Communities and lets new hosts join, continually and regardless of faults. The hosts get
 * their keys with a token, as an agent pod does, but start no agent.
 */
final class FleetChanges implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration CHANGE_INTERVAL = Duration.ofSeconds(2);
  private static final Duration JOIN_INTERVAL = Duration.ofSeconds(20);
  private static final int COMMUNITIES = 20;
  private static final int HISTORY_LIMIT = 10_000;
  private static final String PREFIX = "changing-";
  private static final Pattern ADDRESS = Pattern.compile("fabric address: ([0-9.]+)");
  private final Lab lab;
  private final InstallCommandChecks commands;
  private final Instant start = Instant.now();
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicInteger changes = new AtomicInteger();
  private final Map<String, String> joined = new ConcurrentHashMap<>();
  private volatile String unfinishedJoin = "";
  private volatile boolean stopped;

  FleetChanges(Lab lab, InstallCommandChecks commands) {
    this.lab = lab;
    this.commands = commands;
    threads.add(Thread.startVirtualThread(this::changeCommunities));
    threads.add(Thread.startVirtualThread(this::joinHosts));
  }

  /** Changes a Community only after its last change was acknowledged, so that none is merged. */
  private void changeCommunities() {
    for (int turn = 0; !stopped; turn++) {
      var name = PREFIX + turn % COMMUNITIES;
      var found = kubectl("", "get", "community", name, "--ignore-not-found", "-o", "json");
      var community = parse(found.out());
      if (found.code() == 0 && (community.isMissingNode() || isAcknowledged(community))) {
        var members = members(community.at("/metadata/generation").asLong() + 1);
        var manifest =
            """
            apiVersion: fabedge.io/v1alpha1
            kind: Community
            metadata: { name: %s }
            spec: { members: %s }
            """
                .formatted(name, members);
        if (kubectl(manifest, "apply", "-f", "-").code() == 0) {
          changes.incrementAndGet();
        }
      }
      Await.within(CHANGE_INTERVAL, () -> stopped);
    }
  }

  private static List<String> members(long generation) {
    return List.of("beijing.edge1", "beijing.edge2", "beijing.edge4")
        .subList(0, 2 + (int) (generation % 2));
  }

  private static boolean isAcknowledged(JsonNode community) {
    return community
        .at("/status/conditions")
        .valueStream()
        .anyMatch(condition ->
            condition.path("type").asText().equals("Ready")
                && condition.path("status").asText().equals("True")
                && condition
                    .path("observedGeneration")
                    .equals(community.at("/metadata/generation")));
  }

  /** Repeats a failed join with the same directory, as a restarted pod does. */
  private void joinHosts() {
    while (!stopped) {
      var name = "host-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
      while (!join(name) && !stopped) {
        Await.sleep(CHANGE_INTERVAL);
      }
      Await.within(JOIN_INTERVAL, () -> stopped);
    }
  }

  private boolean join(String name) {
    var token = commands.home().resolve(name + ".token");
    var join = "join $entrance --token-file %s --folder %s/enrollment".formatted(token, name);
    var script =
        """
        set -e
        kubectl apply -f - <<END
        apiVersion: v1
        kind: Node
        metadata: { name: %1$s, labels: { node-role.kubernetes.io/edge: "" } }
        END
        kubectl -n selvedge create token agent --audience selvedge.io/beijing --bound-object-kind Node --bound-object-name %1$s >%2$s
        entrance=$(kubectl -n selvedge get configmap entrance -o jsonpath={.data.entrance})
        ip netns exec %3$s %4$s
        """
            .formatted(name, token, lab.netns("box-plant-a").name(), commands.commandLine(join));
    var result = ProcessRunner.run(lab.shellCommand(script), "");
    var address = ADDRESS.matcher(result.out());
    if (result.code() != 0 || !address.find()) {
      System.out.printf("%s did not join: %s%s", name, result.out(), result.err());
      unfinishedJoin = name;
      return false;
    }
    joined.put(name, address.group(1));
    unfinishedJoin = "";
    return true;
  }

  /** Waits until a further change has taken effect, and a further host has joined. */
  void awaitProgress(Duration timeout) {
    int hosts = joined.size();
    var name = "progress-" + System.currentTimeMillis();
    var manifest =
        """
        apiVersion: fabedge.io/v1alpha1
        kind: Community
        metadata: { name: %s }
        spec: { members: [beijing.edge1, beijing.edge2] }
        """
            .formatted(name);
    lab.applyManifest(name, manifest);
    lab.runKubectl(
        "wait",
        "--for=condition=Ready",
        "community/" + name,
        "--timeout=" + timeout.toSeconds() + "s");
    lab.deleteManifest(name, manifest);
    Await.require(timeout, "no host has joined", () -> joined.size() > hosts);
  }

  /** Asserts that each generation of each Community is in effect, and in the history once. */
  void assertEachChangeIsRecordedOnce() {
    assertThat(changes).hasPositiveValue();
    var expected = new TreeMap<String, List<String>>();
    for (var community : parse(lab.runKubectl("get", "communities", "-o", "json")).path("items")) {
      var name = community.at("/metadata/name").asText();
      if (name.startsWith(PREFIX)) {
        assertThat(isAcknowledged(community)).as("%s", community).isTrue();
        expected.put(
            name,
            LongStream.rangeClosed(1, community.at("/metadata/generation").asLong())
                .mapToObj(generation -> "declared " + members(generation).size())
                .toList());
      }
    }
    var recorded = new TreeMap<String, List<String>>();
    for (var entry : history("--kind community")) {
      var event = entry.path("event").asText();
      if (entry.path("name").asText().startsWith(PREFIX) && !event.equals("published")) {
        recorded
            .computeIfAbsent(entry.path("name").asText(), _ -> new ArrayList<>())
            .add(event + " " + entry.at("/details/payload/members").size());
      }
    }
    assertThat(recorded).isEqualTo(expected);
  }

  /** Asserts that each host kept the address that it received, and that no other node got it. */
  void assertEachAddressHasOneOwner() {
    if (!unfinishedJoin.isEmpty()) {
      assertThat(join(unfinishedJoin)).as("the interrupted join of " + unfinishedJoin).isTrue();
    }
    assertThat(joined).isNotEmpty();
    var granted = new HashMap<String, String>();
    for (var node : parse(commands.output("get enrollments -o json")).path("items")) {
      if (node.at("/live/state").asText().equals("granted")) {
        granted.put(node.path("name").asText(), node.at("/live/fabricAddress").asText());
      }
    }
    assertThat(granted).containsAllEntriesOf(joined);
    assertThat(granted.values()).doesNotHaveDuplicates();
    var owners = new TreeMap<String, TreeSet<String>>();
    for (var entry : history("--kind node --since " + start)) {
      if (entry.path("event").asText().equals("granted")) {
        owners
            .computeIfAbsent(
                entry.at("/details/allocation/fabricAddress").asText(), _ -> new TreeSet<>())
            .add(entry.path("name").asText());
      }
    }
    assertThat(owners.values()).allSatisfy(names -> assertThat(names).hasSize(1));
    joined.forEach((name, address) -> assertThat(owners.get(address)).containsExactly(name));
  }

  private JsonNode history(String options) {
    var command = "history --all --limit %d -o json %s".formatted(HISTORY_LIMIT, options);
    var entries = parse(commands.output(command)).path("entries");
    assertThat(entries.size()).as("the history is complete").isLessThan(HISTORY_LIMIT);
    return entries;
  }

  private ProcessRunner.Result kubectl(String input, String... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.add("--request-timeout=20s");
    return ProcessRunner.run(lab.kubectl(all), input);
  }

  static JsonNode parse(String json) {
    try {
      return JSON.readTree(json);
    } catch (IOException invalid) {
      throw new UncheckedIOException(invalid);
    }
  }

  void stop() throws InterruptedException {
    close();
    for (var thread : threads) {
      thread.join();
    }
  }

  @Override
  public void close() {
    stopped = true;
  }

  @Override
  public String toString() {
    return "%d changes of Communities, %d joins".formatted(changes.get(), joined.size());
  }
}
