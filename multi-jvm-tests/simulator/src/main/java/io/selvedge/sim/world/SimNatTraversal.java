// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.NatTraversal;
import io.selvedge.paths.NatTraversalActions;
import io.selvedge.paths.StunResult;
import io.selvedge.plan.IpsecResource;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates NAT traversal over the underlay: UDP hole punching, STUN binding requests and the
 * forwarding of tunnels.
 */
final class SimNatTraversal implements NatTraversal {
  private static final int STUN_PORT = 3478;
  private static final int PACKET_BYTES = 60;

  private final SimNode node;
  private Consumer<StunResult> listener = _ -> {};
  private Set<IpAddress> stunClients = Set.of();

  /**
   * A simulated STUN binding message: a request if {@code seen} is null, otherwise a response with
   * the observed endpoint.
   */
  record Binding(@Nullable UdpEndpoint seen) {}

  private record Keepalive() {}

  SimNatTraversal(SimNode node) {
    this.node = node;
  }

  SimNatTraversal withListener(Consumer<StunResult> newListener) {
    listener = newListener;
    return this;
  }

  @Override
  public void apply(NatTraversalActions actions) {
    stunClients = actions.stunClients().keySet();
    node.world().underlay().access().forward(node.number(), actions.forwards());
    actions
        .punches()
        .forEach(to ->
            send(
                IpsecResource.Connection.NAT_PORT,
                new UdpEndpoint(to.address(), to.port()),
                new Keepalive()));
    actions
        .stunServers()
        .forEach(to ->
            send(
                IpsecResource.Connection.NAT_PORT,
                new UdpEndpoint(to, STUN_PORT),
                new Binding(null)));
  }

  void receive(UdpEndpoint from, Binding binding) {
    var seen = binding.seen();
    if (seen != null) {
      listener.accept(new StunResult(from.address(), seen.address(), seen.port()));
    } else if (stunClients.contains(from.address())) {
      send(STUN_PORT, from, new Binding(from));
    }
  }

  private void send(int port, UdpEndpoint to, Object payload) {
    node.world().underlay().send(node.number(), port, to, PACKET_BYTES, payload);
  }
}
