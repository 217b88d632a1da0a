// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.node.paths.IkeProber;
import io.selvedge.paths.IkeProbe;
import io.selvedge.sim.ike.IkePacket;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.function.Consumer;

/** Knocks over the underlay, from a port of its own. */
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

    /** A daemon answered, from where it was knocked at. */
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
