// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.ip.IpCommandDriver;
import io.selvedge.driver.ip.ProbePodNamespace;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ReplicationScope;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.FlannelFabric;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that a cloud agent turns the records of 10,000 edges into kernel routes, using a real
 * network namespace.
 */
@Tag("kernel")
class EdgeRoutesNetnsIT {

  private static final int EDGES = 10_000;

  private final NetworkNamespace node = NetworkNamespace.create("edge-routes");
  private final IncrementalPlanner planner =
      new IncrementalPlanner(Fabrics.subject(1), FlannelFabric.DEFAULTS);
  private final IpCommandDriver driver =
      new IpCommandDriver(
          node.commands(),
          HostNetworkSettings.sysctls(),
          FlannelFabric.DEFAULTS.forwardingDevices(),
          new ProbePodNamespace(node.commands(), "none"));

  @AfterEach
  void delete() throws IOException {
    node.close();
  }

  @Test
  void installsUpdatesAndWithdrawsRoutesOfAllEdges() throws IOException {
    node.exec("ip link add flannel.1 up type vxlan id 1 dstport 8472");
    var view = FlannelFabric.view(EDGES);
    reconcile("10,000 prefixes", view, Set.of());
    assertThat(countRoutes()).isEqualTo(EDGES);

    var changes = new HashMap<ReplicationScope, List<DecodedRecord>>();
    IntStream.range(2, 1_002)
        .forEach(edge ->
            changes.putAll(
                FlannelFabric.regranted(edge, FlannelFabric.pods(2 * EDGES + edge), false)));
    view = view.update(changes);
    assertThat(reconcile("1,000 of them changed", view, Set.of())).isEqualTo(2_000);
    assertThat(reconcile("none changed", view, Set.of())).isZero();
    assertThat(countRoutes()).isEqualTo(EDGES);

    reconcile("all withdrawn", view, Set.of(FlannelFabric.pods(0).gateway()));
    assertThat(countRoutes()).isZero();
  }

  @Test
  void leavesPreviouslyManagedBridgeToOtherCni() throws IOException {
    node.exec("ip link add cni0 up type bridge");
    node.exec("ip link set cni0 alias " + IpCommandDriver.PODS_ALIAS);
    node.exec("ip address add 10.0.1.1/24 dev cni0");
    var plan = planner.next(FlannelFabric.view(1));
    driver.apply(HostResourceDiff.between(driver.observe(), plan.ip()));
    assertThat(HostResourceDiff.between(driver.observe(), plan.ip()).isEmpty()).isTrue();
    assertThat(node.commands().run("", "ip", "address", "show", "cni0")).contains("10.0.1.1/24");
  }

  private long countRoutes() throws IOException {
    return node.commands()
        .run("", "ip", "route", "show", "table", "223")
        .lines()
        .filter(route -> route.contains("flannel.1"))
        .count();
  }

  private int reconcile(String label, TrustedFabricView view, Set<IpAddress> unresponsive)
      throws IOException {
    long start = System.nanoTime();
    var diff =
        HostResourceDiff.between(
            driver.observe(),
            FlannelFabric.HOST.withEdgeRoutes(planner.next(view), unresponsive).ip());
    driver.apply(diff);
    System.out.printf("FIGURE cloud agent, %s: %.2f s%n", label, (System.nanoTime() - start) / 1e9);
    return diff.size();
  }
}
