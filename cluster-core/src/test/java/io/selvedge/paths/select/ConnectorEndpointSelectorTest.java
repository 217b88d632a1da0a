// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.IkeSaAndRouteSnapshot;
import io.selvedge.paths.liveness.ProbeReplyLog;
import io.selvedge.plan.ConnectorChoice;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.SelectedUplinks;
import io.selvedge.replication.trust.TrustedFabricView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the planner and the path selector of an edge against a network that filters endpoints. */
@SuppressWarnings("UnnecessaryLambda") // the predicates are combined and negated
class ConnectorEndpointSelectorTest {
  private static final String DECLARED = Fabrics.underlay(0).toString();
  private static final Predicate<ConnectorEndpoint> ALL = _ -> true;
  private static final Predicate<ConnectorEndpoint> NONE = _ -> false;
  private static final Predicate<ConnectorEndpoint> STREAMS = each -> each.transport().isStream();

  private final ProbeReplyLog log = new ProbeReplyLog();
  private final TunnelPathSelector logic = new TunnelPathSelector(log);
  private final List<Tunnel> tunnels = new ArrayList<>();
  private TrustedFabricView view = view(false);
  private Map<String, ConnectorChoice> choices = Map.of();
  private List<ConnectorChoice.Address> answers = List.of();
  private long now;
  private long lastId;
  private int lostPings;
  private int datagrams;

  private static final class Tunnel {
    final long id;
    final Connection connection;
    final ConnectorEndpoint endpoint;
    boolean established;
    long packetsIn;
    long packetsOut;

    Tunnel(long id, Connection connection, ConnectorEndpoint endpoint) {
      this.id = id;
      this.connection = connection;
      this.endpoint = endpoint;
    }

    IkeSa sa() {
      var child =
          new IkeSa.ChildSa(
              id,
              connection.localSelectors(),
              connection.remoteSelectors(),
              "",
              "",
              packetsIn,
              packetsOut);
      return new IkeSa(
          id,
          connection.name(),
          connection.remoteId(),
          established ? IkeSa.State.ESTABLISHED : IkeSa.State.CONNECTING,
          true,
          Fabrics.underlay(1),
          endpoint.ikeAddress(),
          endpoint.ikePorts().getLast(),
          Duration.ofMinutes(1),
          false,
          established ? List.of(child) : List.of());
    }
  }

  @Test
  void staysOnTheFirstEndpointThroughAnOutage() {
    assertThat(run(60, ALL, ALL)).containsExactly(udp(500));
    assertThat(run(200, NONE, NONE)).containsExactly(udp(500));
    assertThat(run(60, ALL, ALL)).containsExactly(udp(500));
  }

  @Test
  void staysOnTheFirstEndpointIfATrialPassesJustBeforeTheTunnelRecovers() {
    for (int outage = 18; outage < 30; outage++) {
      var edge = new ConnectorEndpointSelectorTest();
      edge.run(60, ALL, ALL);
      edge.run(outage, NONE, NONE);

      assertThat(edge.run(5, each -> !each.equals(udp(500)), ALL, NONE)).containsExactly(udp(500));
      assertThat(edge.run(30, ALL, ALL)).containsExactly(udp(500));
    }
  }

  @Test
  void usesTcpWhileUdpIsBlockedAndReturnsWithoutLoss() {
    run(60, ALL, ALL);
    assertThat(run(15, STREAMS, ALL)).containsExactly(udp(500), stream(Transport.TCP));
    lostPings = 0;
    assertThat(run(60, STREAMS, ALL)).containsExactly(stream(Transport.TCP));
    assertThat(run(20, ALL, ALL)).containsExactly(stream(Transport.TCP), udp(500));
    assertThat(lostPings).isZero();
    assertThat(tunnels).hasSize(1);
  }

  @Test
  void leavesAnEndpointThatPassesOnlyIkeAndNeverSendsTrafficThroughItAgain() {
    run(60, ALL, ALL);
    assertThat(run(25, ALL, STREAMS)).containsExactly(udp(500), stream(Transport.TCP));
    lostPings = 0;
    assertThat(run(3_600, ALL, STREAMS)).containsExactly(stream(Transport.TCP));
    assertThat(run(1_300, ALL, ALL)).endsWith(udp(500));
    assertThat(lostPings).isZero();
  }

  @Test
  void startsOnPort4500IfPort500IsBlocked() {
    assertThat(run(600, each -> each.port() != 500, ALL)).containsExactly(udp(500), udp(4500));
  }

  @Test
  void retriesFromAnotherSourcePort() {
    run(60, ALL, ALL);
    Predicate<ConnectorEndpoint> otherPort = each -> each.transport() == Transport.FORWARDED_UDP;
    lostPings = 0;
    run(60, otherPort, ALL, STREAMS.negate());
    assertThat(current().transport()).isEqualTo(Transport.FORWARDED_UDP);
    assertThat(lostPings).isLessThan(30);
  }

  @Test
  void findsAnEndpointWhoseProbesAreDropped() {
    run(120, each -> each.transport() == Transport.FORWARDED_UDP, ALL, NONE);
    assertThat(current().transport()).isEqualTo(Transport.FORWARDED_UDP);
  }

  @Test
  void connectsAlthoughForgedAnswersKeepSupplyingAddressesThatRespond() {
    for (int round = 0; round < 30; round++) {
      answers =
          IntStream.range(3 * round, 3 * round + 3)
              .mapToObj(each -> new ConnectorChoice.Address(IpAddress.parse("192.0.2." + each), 0))
              .toList();
      run(20, ALL, stream(Transport.TLS)::equals);
    }
    assertThat(current()).isEqualTo(stream(Transport.TLS));
    assertThat(lostPings).isLessThan(120);
  }

  @Test
  void usesTheMainDaemonOnlyWhileTheWorkerIsUnreachable() {
    view = view(true);
    var worker = udp(IkeWorkerDaemon.of(Fabrics.fabricAddress(1)).port());
    Predicate<ConnectorEndpoint> withoutWorker = each -> !each.equals(worker);

    assertThat(run(20, NONE, ALL)).containsExactly(worker);
    assertThat(run(4, withoutWorker, ALL)).as("a connector is starting").containsExactly(worker);
    assertThat(run(20, ALL, ALL)).containsExactly(worker);
    assertThat(run(200, withoutWorker, ALL)).containsExactly(worker, udp(500));
    assertThat(run(30, ALL, ALL)).containsExactly(udp(500), worker);
  }

  @Test
  void followsTheNameButNotIntoTheFabricAndRemembersTheAddress() {
    var moved = new ConnectorEndpoint(Transport.UDP, "198.51.100.77", 500);
    answers =
        Stream.of(Fabrics.fabricAddress(2), IpAddress.parse("127.0.0.1"), moved.address())
            .map(each -> new ConnectorChoice.Address(each, 0))
            .toList();

    assertThat(run(20, each -> !each.host().equals(DECLARED), ALL))
        .containsExactly(udp(500), moved);

    var rebooted = new ConnectorEndpointSelectorTest();
    rebooted
        .logic
        .endpoints()
        .start(EnumSet.allOf(Transport.class), logic.endpoints().remembered());
    assertThat(rebooted.run(30, each -> !each.host().equals(DECLARED), ALL)).containsExactly(moved);
    assertThat(rebooted.lostPings).isLessThan(4);
  }

  @Test
  void plansTheEndpointOfThePreviousProcessIfItsTransportIsAllowed() {
    var remembered = Map.of("cloud1", List.of(stream(Transport.TCP), udp(4500)));

    assertThat(ConnectorEndpointSelector.initialChoices(EnumSet.allOf(Transport.class), remembered))
        .containsExactly(
            Map.entry("cloud1", new ConnectorChoice(stream(Transport.TCP), null, List.of())));
    assertThat(ConnectorEndpointSelector.initialChoices(Set.of(Transport.TLS), remembered))
        .isEmpty();
  }

  @Test
  void usesOnlyTheForcedTransport() {
    logic.endpoints().start(Set.of(Transport.TLS), Map.of());
    assertThat(run(900, ALL, ALL)).containsExactly(stream(Transport.TLS));
    assertThat(lastId).isOne();
  }

  @Test
  void pausesAfterALongFailureAndListsTheAttempts() {
    run(600, NONE, NONE);
    datagrams = 0;
    run(600, NONE, NONE);
    assertThat(datagrams).isLessThan(600);
    assertThat(logic.endpoints().failures(now).values())
        .singleElement()
        .satisfies(all -> assertThat(all).containsEntry(stream(Transport.TLS), "no response"));

    lostPings = 0;
    run(60, ALL, ALL);
    assertThat(lostPings).isLessThan(10);
  }

  private List<ConnectorEndpoint> run(
      int seconds, Predicate<ConnectorEndpoint> ike, Predicate<ConnectorEndpoint> esp) {
    return run(seconds, ike, esp, ike);
  }

  /** Returns the sequence of the chosen endpoints. The predicates decide which packets pass. */
  private List<ConnectorEndpoint> run(
      int seconds,
      Predicate<ConnectorEndpoint> ike,
      Predicate<ConnectorEndpoint> esp,
      Predicate<ConnectorEndpoint> probes) {
    var chosen = new ArrayList<ConnectorEndpoint>();
    for (long end = now + seconds * 1_000L; now < end; now += 1_000) {
      var plan = Fabrics.plan(1, view, choices, SelectedUplinks.HOST_ROUTES);
      var connector = Objects.requireNonNull(plan.peers().get(Fabrics.subject(0)));
      var endpoints = Objects.requireNonNull(connector.alternates().endpoints());
      var sas = tunnels.stream().map(Tunnel::sa).toList();
      var result =
          logic.step(
              plan, new IkeSaAndRouteSnapshot(sas, List.of(), List.of()).matchedTo(plan), now);
      result.actions().forEach(this::execute);
      choices = result.endpoints().choices();
      result
          .endpoints()
          .lookups()
          .keySet()
          .forEach(name -> logic.endpoints().onResolved(name, answers));
      Stream.concat(result.ikeProbeTargets().stream(), result.endpoints().ikeProbes().stream())
          .forEach(probe -> answer(probe, endpoints.candidates(), probes));
      for (var tunnel : tunnels) {
        datagrams += tunnel.established ? 0 : 1;
        tunnel.established |= ike.test(tunnel.endpoint);
      }
      if (ping(false, ike.and(esp))) {
        log.answered(connector.address(), 10, now);
      } else {
        log.timedOut(connector.address());
        lostPings++;
      }
      if (result.endpoints().trialAddress() != null && ping(true, ike.and(esp))) {
        logic.endpoints().onTrialReply();
      }
      if (chosen.isEmpty() || !chosen.getLast().equals(current())) {
        chosen.add(current());
      }
    }
    return chosen;
  }

  private void answer(
      IkeEndpoint probe, List<ConnectorEndpoint> candidates, Predicate<ConnectorEndpoint> passes) {
    datagrams++;
    if (candidates.stream()
        .filter(
            each -> new IkeEndpoint(each.ikeAddress(), each.ikePorts().getFirst()).equals(probe))
        .anyMatch(passes)) {
      logic.onIkeProbeReply(probe, now);
    }
  }

  private void execute(IkeDaemonAction action) {
    if (action instanceof IkeDaemonAction.Terminate(_, var id, _, _)) {
      tunnels.removeIf(each -> each.id == id);
    } else if (action instanceof IkeDaemonAction.Initiate(_, var connection, _)) {
      var choice = choices.values().stream().findFirst().orElse(ConnectorChoice.DEFAULT);
      var endpoint = connection.isTrial() ? choice.trial() : choice.current();
      var first = new ConnectorEndpoint(Transport.UDP, DECLARED, connection.remotePort());
      tunnels.add(new Tunnel(++lastId, connection, Objects.requireNonNullElse(endpoint, first)));
    }
  }

  /** Sends a packet through the newest tunnel of a kind, and returns whether it is answered. */
  private boolean ping(boolean trial, Predicate<ConnectorEndpoint> passes) {
    for (var tunnel : tunnels.reversed()) {
      if (tunnel.established && tunnel.connection.isTrial() == trial) {
        boolean answered =
            passes.test(tunnel.endpoint)
                && (!tunnel.endpoint.isForwarded()
                    || logic.endpoints().forwards().containsValue(tunnel.endpoint));
        tunnel.packetsOut++;
        tunnel.packetsIn += answered ? 1 : 0;
        return answered;
      }
    }
    return false;
  }

  private ConnectorEndpoint current() {
    return Objects.requireNonNull(choices.values().iterator().next().current());
  }

  private static ConnectorEndpoint udp(int port) {
    return new ConnectorEndpoint(Transport.UDP, DECLARED, port);
  }

  private static ConnectorEndpoint stream(Transport transport) {
    return new ConnectorEndpoint(transport, DECLARED, 443);
  }

  private static TrustedFabricView view(boolean workers) {
    var records = Fabrics.of(List.of(new NodeShape(1, "site1", Attachment.NATED)), Map.of());
    return Fabrics.view(Fabrics.withPorts(records, _ -> new ConnectorPorts(0, 443, workers)));
  }
}
