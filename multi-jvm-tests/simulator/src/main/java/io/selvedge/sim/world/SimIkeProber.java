// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.node.paths.IkeProber;
import io.selvedge.paths.IkeProbe;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.function.Consumer;

/**
 * Sends IKE probes over the simulated underlay from a dedicated UDP port.
 */
final class SimIkeProber implements IkeProber {
    static final int PORT = 4_999;

    private final SimNode node;

    private Consumer<IkeProbe> answered = _ -> {};

    SimIkeProber(SimNode node) {
        this.node = node;
    }

    SimIkeProber telling(Consumer<IkeProbe> told) {
        answered = told;
        return this;
    }

    /**
     * Handles the reply of an IKE daemon to a probe.
     */
    void receive(IkeProbe door) {
        answered.accept(door);
    }

    @Override
    public void knock(IkeProbe door) {
        var packet = new IkePacket.Knocking(false);
        var to = new UdpEndpoint(door.address(), door.port());
        node.world().underlay().send(node.number(), PORT, to, packet.size(), packet);
    }

    @Override
    public void close() {}
}
