// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropExplainer;
import io.selvedge.driver.nft.LegacyIptables;
import io.selvedge.driver.nft.NftBlockedPortRecorder;
import io.selvedge.driver.nft.NftBlockedPortRecorder.PodPort;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.model.Texts;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the hostPorts and other published ports of local pods whose connections a forward chain
 * drops. The check runs after a connection attempt, so it costs nothing while there are none.
 */
final class PublishedPortCheck implements HostCheck {

  private static final int MAX_LISTED = 3;

  private final CommandRunner host;
  private final LongSupplier firewall;
  private final LongSupplier network;
  private final LongSupplier connections;
  private long checkedFirewall;
  private Set<PodPort> blocked = Set.of();

  PublishedPortCheck(
      CommandRunner host, LongSupplier firewall, LongSupplier network, LongSupplier connections) {
    this.host = host;
    this.firewall = firewall;
    this.network = network;
    this.connections = connections;
  }

  /** Includes the network counter, because it also increases when Selvedge's tables are deleted. */
  @Override
  public Object inputs(Plan plan) {
    return List.of(firewall.getAsLong(), network.getAsLong(), connections.getAsLong());
  }

  @Override
  public boolean needsConfirmation() {
    return false;
  }

  @Override
  public boolean mayBeIntended() {
    return true;
  }

  @Override
  public @Nullable Problem run(Plan plan) throws IOException {
    var probe = plan.first(IpResource.ProbeNetns.class);
    return probe == null ? null : run(probe.bridge());
  }

  @Nullable Problem run(String bridge) throws IOException {
    var ports = new NftBlockedPortRecorder(host, bridge);
    long revision = firewall.getAsLong();
    if (revision != checkedFirewall) {
      // Only the ports that were already reported are forgotten. Any other drop may be the
      // effect of this very change.
      checkedFirewall = revision;
      ports.forget(blocked);
    }
    blocked = ports.read();
    var listed =
        blocked.stream()
            .sorted(Comparator.comparing(PodPort::pod).thenComparingInt(PodPort::port))
            .limit(MAX_LISTED)
            .toList();
    if (listed.isEmpty()) {
      return null;
    }
    var first = listed.getFirst();
    boolean v6 = first.pod().isV6();
    var chains = ports.foreignForwardChains(v6);
    var causes = new ArrayList<String>();
    chains.stream().limit(MAX_LISTED).forEach(chain -> causes.add(chain.toString()));
    if (LegacyIptables.mayDrop(host, v6)) {
      causes.add("chain FORWARD of iptables-legacy");
    }
    if (causes.isEmpty()) {
      return null; // The firewall that dropped the connections has been removed.
    }
    var fix =
        chains.isEmpty()
            ? "%s -I FORWARD -m conntrack --ctstate DNAT -j ACCEPT"
                .formatted(v6 ? "ip6tables-legacy" : "iptables-legacy")
            : chains.getFirst().allowCommand(first.pod().asCidr(), Cidr.of(first.pod(), 0));
    return FirewallDropExplainer.dropped(
        "connections to a hostPort or NodePort (%s)"
            .formatted(
                Texts.join(
                    ", ",
                    listed,
                    each ->
                        "port %d/%s of pod %s"
                            .formatted(each.port(), each.protocolName(), each.pod()))),
        String.join(" or ", causes),
        "accept connections with the conntrack status DNAT there, or run: " + fix);
  }
}
