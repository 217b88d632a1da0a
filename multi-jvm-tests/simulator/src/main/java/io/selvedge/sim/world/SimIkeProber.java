// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.node.paths.IkeProber;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.net.SimConnectorAccess;
import io.selvedge.sim.net.UdpEndpoint;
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
    var to = new UdpEndpoint(probe.address(), probe.port());
    node.world().underlay().send(node.number(), PORT, to, packet.size(), packet);
  }

  @Override
  public void close() {}
}
