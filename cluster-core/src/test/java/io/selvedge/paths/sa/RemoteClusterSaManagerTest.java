// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.sa;

import static io.selvedge.testing.TestCluster.SHANGHAI;
import static io.selvedge.testing.TestCluster.SUZHOU;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeDaemonAction;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.RemoteClusterPathPlan.Tunnel;
import io.selvedge.testing.TestCluster;
import io.selvedge.testing.TestConnectors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class RemoteClusterSaManagerTest {
  private final TestConnectors set = new TestConnectors(false);
  private final RemoteClusterSaManager manager = new RemoteClusterSaManager();
  private Tunnel tunnel = tunnelOf(SHANGHAI);
  private boolean healthy = true;
  private long second;

  private Tunnel tunnelOf(TestCluster member) {
    return set.plan(member, 0).clusterPaths().tunnels().getLast();
  }

  /** Returns an SA that is established if it has received {@code packets}, or connecting if -1. */
  private static IkeSa sa(long id, Connection connection, long packets) {
    var child =
        new IkeSa.ChildSa(
            id, connection.localSelectors(), connection.remoteSelectors(), "1", "2", packets, 1);
    var address = IpAddress.parse("198.51.100.1");
    return new IkeSa(
        id,
        connection.name(),
        connection.remoteId(),
        packets < 0 ? IkeSa.State.CONNECTING : IkeSa.State.ESTABLISHED,
        true,
        address,
        address,
        4500,
        Duration.ZERO,
        false,
        packets < 0 ? List.of() : List.of(child));
  }

  /** Runs one step per second until a step has actions, and returns them with their time. */
  private List<String> next(LongFunction<List<IkeSa>> sas) {
    var actions = new ArrayList<IkeDaemonAction>();
    for (long end = second + 60; actions.isEmpty() && second < end; second++) {
      manager.step(tunnel, sas.apply(second), healthy, second * 1_000, actions);
    }
    return actions.stream()
        .map(action ->
            (second - 1)
                + "s "
                + switch (action) {
                  case IkeDaemonAction.Initiate each ->
                      "initiate " + each.connection().remoteAddresses().getFirst();
                  case IkeDaemonAction.Terminate each -> "terminate " + each.saId();
                  case IkeDaemonAction.Reauthenticate each -> "reauthenticate " + each.saId();
                  case IkeDaemonAction.Rekey each -> "rekey " + each.childId();
                  case IkeDaemonAction.AddTransitSa _ -> "widen";
                })
        .toList();
  }

  @Test
  void preferredEndInitiatesAtOnceAndTriesEachAddress() {
    set.setAddresses(SUZHOU, "203.0.113.1", "203.0.113.2");
    tunnel = tunnelOf(SHANGHAI);

    assertThat(next(_ -> List.of())).containsExactly("0s initiate 203.0.113.1");
    assertThat(next(_ -> List.of(sa(1, tunnel.outbound().getFirst(), -1))))
        .containsExactly("7s terminate 1");
    assertThat(next(_ -> List.of())).containsExactly("8s initiate 203.0.113.2");
  }

  @Test
  void otherEndInitiatesAfterDelay() {
    tunnel = tunnelOf(SUZHOU);

    assertThat(next(_ -> List.of())).containsExactly("2s initiate 198.51.100.11");
  }

  @Test
  void newAddressReplacesAttemptButNotWorkingSa() {
    var old = tunnel.outbound().getFirst();
    set.setAddresses(SUZHOU, "203.0.113.1");
    tunnel = tunnelOf(SHANGHAI);

    assertThat(next(_ -> List.of(sa(1, old, -1)))).containsExactly("0s terminate 1");
    assertThat(next(now -> List.of(sa(2, old, now)))).isEmpty();
  }

  @Test
  void deletesSaOfReplacedKeyAtOnce() {
    var old = tunnel.inbound();
    set.setKey(SUZHOU, 0, Fabrics.ikeKey(7));
    tunnel = tunnelOf(SHANGHAI);

    assertThat(next(now -> List.of(sa(1, old, now)))).contains("0s terminate 1");
  }

  @Test
  void deletesClassicalSaButNotAttemptIfPostQuantumIsRequired() {
    var old = tunnel.inbound();
    var required = old.requiringPostQuantum(true);
    tunnel =
        new Tunnel(
            tunnel.cluster(), tunnel.connector(), tunnel.address(), true, required, List.of());

    assertThat(next(now -> List.of(sa(1, old, now)))).containsExactly("0s terminate 1");
    assertThat(next(_ -> List.of(sa(2, required, -1)))).containsExactly("7s terminate 2");
  }

  @Test
  void replacesUnresponsiveSaWithBackoff() {
    healthy = false;

    assertThat(next(_ -> List.of(sa(1, tunnel.inbound(), 0)))).containsExactly("4s terminate 1");
    assertThat(next(_ -> List.of(sa(2, tunnel.inbound(), 0)))).containsExactly("13s terminate 2");
  }

  @Test
  void deletesDuplicateOnlyAfterTheOtherEndHasStoppedUsingIt() {
    var connection = tunnel.inbound();

    assertThat(next(now -> List.of(sa(1, connection, now), sa(2, connection, 0))))
        .containsExactly("5s rekey 2");
    assertThat(next(now -> List.of(sa(1, connection, 5), sa(2, connection, now))))
        .containsExactly("8s terminate 1");
  }

  @Test
  void otherEndLeavesCrossedSasToThePreferredEnd() {
    tunnel = tunnelOf(SUZHOU);

    assertThat(next(now -> List.of(sa(1, tunnel.inbound(), now), sa(2, tunnel.inbound(), 0))))
        .isEmpty();
  }
}
