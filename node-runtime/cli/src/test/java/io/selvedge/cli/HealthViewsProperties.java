// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.audit.AuditEvent;
import io.selvedge.actors.audit.AuditEventFactory;
import io.selvedge.actors.audit.MemoryAuditTrail;
import io.selvedge.api.AuthorityApiHandler;
import io.selvedge.api.FabricStatusWithHealth;
import io.selvedge.api.InMemoryAuthorityStatus;
import io.selvedge.apply.DemoCloudNode;
import io.selvedge.authority.RecordedOutagesView;
import io.selvedge.console.ConsoleHealthView;
import io.selvedge.kube.status.HealthConditionsView;
import io.selvedge.model.HealthChange;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Problem;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DiagnosticsRequest.Health.Time;
import io.selvedge.node.diagnostics.FabricHealth;
import io.selvedge.node.diagnostics.FabricProblem;
import io.selvedge.node.diagnostics.HealthModel;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeHealth;
import io.selvedge.node.diagnostics.NodeHealth.State;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.NodeObservation.TunnelState;
import io.selvedge.node.metrics.HealthMetricsView;
import io.selvedge.node.status.LocalNodeHealth;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.paths.PathHealth;
import io.selvedge.socket.LineProtocolServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

/**
 * Plants faults in generated fleets, and derives both the replies of the nodes and their reports in
 * the audit log. {@code doctor} shows the replies, and all other views show the reports.
 */
class HealthViewsProperties {

  private static final Instant NOW = AuditEventFactory.minute(200);

  private enum Fault {
    POWER_LOSS,
    SITE_POWER_LOSS,
    FIREWALL,
    FULL_DISK,
    BROKEN_TUNNEL
  }

  /** A fleet whose first nodes are connectors. The nodes are named node0, node1 and so on. */
  private static final class Fleet {
    private final ObservedFabric replies = new ObservedFabric();
    private final AuditEventFactory events = new AuditEventFactory();
    private final MemoryAuditTrail trail = new MemoryAuditTrail();
    private final List<String> sites = new ArrayList<>();
    private final Set<Integer> culprits = new TreeSet<>();
    private final Set<Integer> switchedOff = new TreeSet<>();
    private final Random random;
    private final int connectors;
    private int minute = 10;

    Fleet(long seed) {
      random = new Random(seed);
      connectors = 1 + random.nextInt(2);
      int size = connectors + 3 + random.nextInt(5);
      for (int node = 0; node < size; node++) {
        boolean edge = node >= connectors;
        // The last edge has a site of its own, and never fails.
        var site = edge && node < size - 1 ? "site" + random.nextInt(3) : name(node);
        sites.add(site);
        replies.add(name(node), site, edge ? Trait.EDGE : Trait.CONNECTOR);
        record(
            events.declared(node, name(node), site, edge ? NodeRole.EDGE : NodeRole.CONNECTOR, 0));
        report(node, HealthChange.Level.HEALTHY, "", 1);
        for (int peer = 0; peer < node; peer++) {
          if (peer < connectors || random.nextBoolean()) {
            replies.tunnel(name(node), name(peer), TunnelState.HEALTHY);
            record(events.reported(node, peer, TunnelStage.ESTABLISHED, 1));
            record(events.reported(peer, node, TunnelStage.ESTABLISHED, 1));
          }
        }
      }
    }

    /** Plants a fault on a node that has none yet. */
    void plant() {
      minute++;
      var fault = List.of(Fault.values()).get(random.nextInt(Fault.values().length));
      // The first connector runs the authority, so it keeps its power and one tunnel.
      int first = fault == Fault.FULL_DISK ? 0 : fault == Fault.POWER_LOSS ? 1 : connectors;
      int node = first + random.nextInt(sites.size() - 1 - first);
      if (culprits.contains(node)) {
        return;
      }
      switch (fault) {
        case POWER_LOSS -> switchOff(node);
        case SITE_POWER_LOSS ->
            IntStream.range(0, sites.size())
                .filter(each -> sites.get(each).equals(sites.get(node)))
                .forEach(this::switchOff);
        case FIREWALL -> {
          addFault(node, PathHealth.DOWN, "firewall", "table shopfw drops pod traffic");
          peers(node).forEach(peer -> breakTunnel(node, peer));
        }
        case FULL_DISK -> addFault(node, PathHealth.DEGRADED, "reports-disk", "the disk is full");
        case BROKEN_TUNNEL ->
            peers(node).stream()
                .filter(peer -> peer >= connectors && !culprits.contains(peer))
                .findFirst()
                .ifPresent(peer -> breakTunnel(node, peer));
      }
    }

    private void switchOff(int node) {
      culprits.add(node);
      switchedOff.add(node);
      for (int peer : peers(node)) {
        if (!switchedOff.contains(peer)) {
          replies.end(name(peer), name(node), TunnelState.MISSING);
          record(events.reported(peer, node, TunnelStage.LOST, minute));
        }
      }
      replies.source(name(node), NodeObservation.Source.NO_RESPONSE);
    }

    private void addFault(int node, PathHealth health, String code, String message) {
      culprits.add(node);
      var problem = LocalNodeHealth.withCodePrefix(Problem.error(message, "fix it").withCode(code));
      replies.problem(name(node), health, problem);
      report(node, HealthChange.Level.valueOf(health.name()), problem.message(), minute);
    }

    private void breakTunnel(int one, int other) {
      if (switchedOff.contains(other)) {
        return;
      }
      var symptom = Problem.symptom("no reply arrives");
      for (var ends : List.of(List.of(one, other), List.of(other, one))) {
        int from = ends.getFirst();
        int to = ends.getLast();
        replies.end(name(from), name(to), TunnelState.DOWN);
        replies.symptom(name(from), name(to), symptom);
        record(events.tunnelHealth(from, to, HealthChange.Level.DOWN, symptom.message(), minute));
      }
    }

    private void report(int node, HealthChange.Level level, String cause, int at) {
      record(
          events.nodeReport(node, new Report.Health(null, new HealthChange(level, 0, cause)), at));
    }

    private void record(AuditEvent event) {
      trail.record(List.of(event));
    }

    private List<Integer> peers(int node) {
      return replies.peers(name(node)).stream()
          .map(peer -> Integer.valueOf(peer.substring(4)))
          .toList();
    }

    private static String name(int node) {
      return "node" + node;
    }

    ApiResponse diagnose(DiagnosticsRequest request) {
      return ApiResponse.ok(
          request instanceof DiagnosticsRequest.Health health
              ? HealthModel.evaluate(health.recorded())
              : replies.health());
    }
  }

  @Property(tries = 1_000)
  void oneFaultIsOneProblemAndBlamesNoOtherNode(@ForAll long seed) {
    var fleet = new Fleet(seed);
    fleet.plant();

    var health = fleet.replies.health();

    assertThat(health.problems()).hasSizeBetween(fleet.culprits.isEmpty() ? 0 : 1, 1);
    assertThat(health.problems()).allMatch(each -> each.toProblem().message().length() <= 120);
    assertThat(health.nodes())
        .filteredOn(node -> node.state() != State.HEALTHY)
        .map(NodeHealth::node)
        .containsExactlyElementsOf(fleet.culprits.stream().map(Fleet::name).toList());
  }

  @Property(tries = 1_000)
  void theAuditLogAgreesWithTheNodes(@ForAll long seed, @ForAll @IntRange(max = 4) int faults) {
    var fleet = fleet(seed, faults);

    var live = fleet.replies.health();
    var past =
        FabricStatusWithHealth.of(fleet.trail.statusAt(NOW), Time.PAST, fleet::diagnose).health();

    assertThat(states(past)).isEqualTo(states(live));
    assertThat(messages(past)).isEqualTo(messages(live));
    assertThat(past.sites()).isEqualTo(live.sites());
    assertThat(live.problems().stream().flatMap(each -> each.tunnels().stream()))
        .doesNotHaveDuplicates();
  }

  @Property(tries = 40)
  void allViewsAgree(@ForAll long seed, @ForAll @IntRange(max = 3) int faults) throws IOException {
    var fleet = fleet(seed, faults);
    var expected = fleet.replies.health();
    var states = states(expected);
    var evaluated =
        FabricStatusWithHealth.of(fleet.trail.status(NOW), Time.PRESENT, fleet::diagnose);

    checkCommands(fleet, expected);

    var console = ConsoleHealthView.of(evaluated);
    assertThat(console.nodes()).isEqualTo(states);
    assertThat(console.problems()).isEqualTo(messages(expected));

    var conditions = HealthConditionsView.of(evaluated.health());
    assertThat(conditions.fabric()).isEqualTo(expected.problems().isEmpty() ? "TRUE" : "FALSE");
    messages(expected).stream().limit(3).forEach(assertThat(conditions.fabricMessage())::contains);
    states.forEach((node, state) ->
        assertThat(conditions.nodes())
            .containsEntry(
                node,
                state == State.HEALTHY ? "TRUE" : state == State.OFFLINE ? "UNKNOWN" : "FALSE"));

    assertThat(HealthMetricsView.series(evaluated.health(), "selvedge_problem"))
        .containsExactlyElementsOf(
            expected.problems().stream()
                .map(each ->
                    "selvedge_problem{code=\"%s\",subject=\"%s\",severity=\"error\"} 1"
                        .formatted(each.code(), each.subject()))
                .distinct()
                .toList());

    assertThat(RecordedOutagesView.offlineEdges(evaluated))
        .containsExactlyInAnyOrderElementsOf(
            fleet.switchedOff.stream()
                .filter(node -> node >= fleet.connectors)
                .map(Fleet::name)
                .toList());
  }

  private static void checkCommands(Fleet fleet, FabricHealth expected) throws IOException {
    var directory = Files.createTempDirectory("views");
    var node = DemoCloudNode.create(directory);
    var api =
        new AuthorityApiHandler(
            fleet.trail,
            InstantSource.fixed(NOW),
            () -> new InMemoryAuthorityStatus(Map.of(), List.of(), null, List.of()),
            fleet::diagnose);
    Files.createDirectories(node.socket().getParent());
    try (var _ = LineProtocolServer.open(node.socket(), LineProtocolServer.Handler.of(api::line))) {
      var problems = expected.allProblems().stream().map(each -> "! " + each.message()).toList();
      for (var command :
          List.of("doctor", "status", "status --at " + NOW.minusSeconds(1), "get nodes")) {
        var text = run(node, command);
        states(expected)
            .forEach((name, state) ->
                assertThat(text).containsPattern("(?m)^%s +%s\\b".formatted(name, state)));
        if (!command.startsWith("get")) {
          assertThat(text.lines().filter(line -> line.startsWith("! ")))
              .as(command)
              .containsExactlyElementsOf(problems);
        }
      }
      var sites = run(node, "get sites");
      expected
          .sites()
          .forEach(site ->
              assertThat(sites).containsPattern("%s +%s ".formatted(site.name(), site.health())));
    } finally {
      try (var files = Files.walk(directory)) {
        for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  private static String run(DemoCloudNode node, String command) {
    var args = (command + " --config " + node.config()).split(" ", -1);
    var out = new StringWriter();
    Selvedge.commandLine(args)
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(out))
        .execute(args);
    return out.toString();
  }

  private static Fleet fleet(long seed, int faults) {
    var fleet = new Fleet(seed);
    IntStream.range(0, faults).forEach(_ -> fleet.plant());
    return fleet;
  }

  private static Map<String, State> states(FabricHealth health) {
    return health.nodes().stream().collect(Collectors.toMap(NodeHealth::node, NodeHealth::state));
  }

  private static List<String> messages(FabricHealth health) {
    return health.problems().stream().map(FabricProblem::message).toList();
  }
}
