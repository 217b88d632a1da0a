// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropExplainer;
import io.selvedge.driver.nft.NftDroppedFlowRecorder;
import io.selvedge.driver.nft.NftPacketTracer;
import io.selvedge.driver.nft.NftPacketTracer.Flow;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reports a forward chain on a cloud agent that drops the connections of local pods to edges. The
 * check observes real connections, because a cloud agent has no probe pod and the host's own probes
 * do not pass the forward hook.
 */
final class PodForwardingCheck implements HostCheck {

  private static final long INTERVAL_MILLIS = 10_000;

  /** The time between two traces while only a NetworkPolicy drops packets. */
  private static final long POLICY_PAUSE_MILLIS = 60_000;

  private static final int MAX_TRACED_FLOWS = 32;

  /** Matches the tables and chains that enforce NetworkPolicies, whose drops are intended. */
  private static final Pattern POLICY_CHAIN = Pattern.compile("(?i)\\b(cali|kube)");

  private final CommandRunner host;
  private final LongSupplier firewall;
  private final LongSupplier millis;
  private final NftDroppedFlowRecorder stuck;
  private boolean active;
  private long checkedFirewall;
  private long pausedUntil = Long.MIN_VALUE;
  private @Nullable Problem fault;

  PodForwardingCheck(CommandRunner host, LongSupplier firewall, LongSupplier millis) {
    this.host = host;
    this.firewall = firewall;
    this.millis = millis;
    this.stuck = new NftDroppedFlowRecorder(host);
  }

  @Override
  public Object inputs(Plan plan) {
    return plan.cloud().connectorsByPrefix().isEmpty() ? List.of() : firewall.getAsLong();
  }

  @Override
  public long intervalMillis() {
    return active ? INTERVAL_MILLIS : IDLE_INTERVAL_MILLIS;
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
    var edges = plan.cloud().connectorsByPrefix().keySet();
    active = !edges.isEmpty();
    return active ? run(edges) : null;
  }

  @Nullable Problem run(Set<Cidr> edges) throws IOException {
    long revision = firewall.getAsLong();
    var flows = stuck.read(edges).stream().limit(MAX_TRACED_FLOWS).toList();
    if (flows.isEmpty() || revision != checkedFirewall) {
      checkedFirewall = revision;
      pausedUntil = Long.MIN_VALUE;
      fault = null;
    }
    if (fault == null && !flows.isEmpty() && millis.getAsLong() >= pausedUntil) {
      fault = trace(flows);
    }
    return fault;
  }

  private @Nullable Problem trace(List<Flow> flows) throws IOException {
    var results = new NftPacketTracer(host).trace(flows, () -> {});
    for (var flow : flows) {
      var drop = results.of(flow).dropped();
      if (drop == null) {
        continue;
      }
      if (!drop.isManaged() && !POLICY_CHAIN.matcher(drop.table() + " " + drop.chain()).find()) {
        return FirewallDropExplainer.dropped(
            "packets between pods and edges, such as from %s to %s,"
                .formatted(flow.from(), flow.to()),
            drop,
            "accept the pod CIDRs in that chain, or run: "
                + drop.allowCommand(flow.from().asCidr(), flow.to().asCidr()));
      }
      pausedUntil = millis.getAsLong() + POLICY_PAUSE_MILLIS;
    }
    return null;
  }
}
