// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.node.paths.IkeProber;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.net.SimConnectorAccess;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.Objects;
import java.util.function.Consumer;

/** Sends IKE probes over the simulated underlay from a dedicated UDP port. */
final class SimIkeProber implements IkeProber {
  static final int PORT = SimConnectorAccess.PROBE_PORT;

  private final SimNode node;

  private Consumer<IkeEndpoint> listener = _ -> {};

  SimIkeProber(SimNode node) {
    this.node = node;
  }

  SimIkeProber withListener(Consumer<IkeEndpoint> newListener) {
    listener = newListener;
    return this;
  }

  /** Handles the reply of an IKE daemon to a probe. */
  void receive(IkeEndpoint probe) {
    listener.accept(probe);
  }

  @Override
  public void probe(IkeEndpoint probe) {
    var packet = new IkePacket.Probe(false);
    if (probe.port() == HostNetworkSettings.END_TO_END_PORT) {
      var plan = Objects.requireNonNull(node.process()).appliedPlan();
      var own = plan == null ? null : plan.ownAddress();
      if (own != null) {
        node.world()
            .forward(
                node.number(),
                new OverlayPacket(
                    own, probe.address(), OverlayPacket.Kind.END_TO_END, packet.size(), packet));
      }
      return;
    }
    var to = new UdpEndpoint(probe.address(), probe.port());
    node.world().underlay().send(node.number(), PORT, to, packet.size(), packet);
  }

  @Override
  public void close() {}
}
