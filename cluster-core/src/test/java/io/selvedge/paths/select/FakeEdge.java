// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.PathSelectionResult;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PeerTunnelPlan;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the path logic of an edge against a fake IKE daemon, which completes each action immediately
 * if the connector is up.
 */
final class FakeEdge {
  static final long STEP = 80;

  /** The time in milliseconds after which an unanswered probe is reported as missed. */
  static final long TIMEOUT = 500;

  private final ProbeReplyLog probes = new ProbeReplyLog();
  private final TunnelPathSelector logic = new TunnelPathSelector(probes);
  private final NodeNetworkPlan plan;
  private final Map<String, IkeSa> established = new TreeMap<>();
  private final List<IkeDaemonAction> done = new ArrayList<>();
  private final Deque<Map.Entry<Long, IpAddress>> unanswered = new ArrayDeque<>();
  private @Nullable PathSelectionResult last;
  private long lastId;

  FakeEdge(NodeNetworkPlan plan) {
    this.plan = plan;
  }

  /**
   * Runs one round of probes, and then runs the path logic if the real actor would.
   *
   * @param up returns whether the named connector takes part in IKE exchanges
   * @param answers returns whether the named connector answers this probe
   */
  void step(long now, Predicate<String> up, Predicate<String> answers) {
    boolean due = last == null || now % (12 * STEP) == 0;
    while (!unanswered.isEmpty() && unanswered.getFirst().getKey() <= now) {
      logic.onConnectorTimeout(unanswered.removeFirst().getValue(), now);
    }
    for (var peer : plan.peers().values()) {
      if (due && established.containsKey(peer.name()) && up.test(peer.name())) {
        probes.answered(peer.address(), 1, now);
      }
      if (last == null || !last.monitoredConnectors().contains(peer.address())) {
        continue;
      }
      if (answers.test(peer.name())) {
        due |= logic.onConnectorReply(peer.address(), now);
      } else {
        unanswered.add(Map.entry(now + TIMEOUT, peer.address()));
      }
    }
    while (due) {
      var before = Map.copyOf(established);
      last =
          logic.step(
              plan,
              new IkeSaAndRouteSnapshot(
                      List.copyOf(established.values()), List.of(), new TreeSet<>())
                  .matchedTo(plan),
              now);
      last.actions().stream()
          .filter(action -> action instanceof IkeDaemonAction.Terminate || up.test(action.peer()))
          .forEach(this::perform);
      due = !before.equals(established);
    }
  }

  /** Runs one round of probes that follow the path of pod traffic. */
  void probePods(long now, Predicate<String> forwards) {
    plan.peers()
        .values()
        .forEach(peer -> logic.podsProbed(peer.address(), forwards.test(peer.name()), now));
  }

  private void perform(IkeDaemonAction action) {
    done.add(action);
    var peer =
        plan.peers().values().stream()
            .filter(each -> each.name().equals(action.peer()))
            .findFirst()
            .orElseThrow();
    var connection = Objects.requireNonNull(peer.connection());
    var transit = Objects.requireNonNull(connection.transit());
    switch (action) {
      case IkeDaemonAction.Terminate _ -> established.remove(peer.name());
      case IkeDaemonAction.Initiate _, IkeDaemonAction.Reauthenticate _ ->
          put(
              peer,
              ++lastId,
              List.of(child(connection.localSelectors(), connection.remoteSelectors())));
      case IkeDaemonAction.AddTransitSa _, IkeDaemonAction.Rekey _ -> {
        var existing = Objects.requireNonNull(established.get(peer.name()));
        put(
            peer,
            existing.id(),
            List.of(existing.children().getFirst(), child(transit.local(), transit.remote())));
      }
    }
  }

  private IkeSa.ChildSa child(SortedSet<Cidr> local, SortedSet<Cidr> remote) {
    return new IkeSa.ChildSa(++lastId, local, remote, "", "", 1, 0);
  }

  private void put(PeerTunnelPlan peer, long id, List<IkeSa.ChildSa> children) {
    var connection = Objects.requireNonNull(peer.connection());
    var at = connection.remoteAddresses().getFirst();
    established.put(
        peer.name(),
        new IkeSa(
            id,
            connection.name(),
            peer.name(),
            IkeSa.State.ESTABLISHED,
            true,
            at,
            at,
            4500,
            Duration.ZERO,
            false,
            children));
  }

  /**
   * Returns the name of the connector whose transit CHILD_SA would receive a packet, or {@code
   * "none"}.
   */
  String activeConnector() {
    return established.values().stream()
        .filter(each -> each.children().size() == 2)
        .max(Comparator.comparingLong(IkeSa::newestChildId))
        .map(IkeSa::remoteId)
        .orElse("none");
  }

  String preferred() {
    return Objects.requireNonNull(
            plan.peers()
                .get(ConnectorRanker.preferred(plan.self(), plan.peers().keySet()).getFirst()))
        .name();
  }

  List<Payload> published() {
    return Objects.requireNonNull(last).localRecords();
  }

  /** Returns the actions performed since the previous call. */
  List<IkeDaemonAction> done() {
    var all = List.copyOf(done);
    done.clear();
    return all;
  }
}
