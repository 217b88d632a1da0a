// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.Traversal;
import io.selvedge.paths.Errands;
import io.selvedge.paths.Reflection;
import io.selvedge.plan.IpsecResource;
import io.selvedge.sim.net.Spot;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Punches, and asks for mappings, over the underlay. Nothing goes by TCP here. */
final class SimTraversal implements Traversal {
    private static final int STUN_PORT = 3478;
    private static final int BYTES = 60;

    private final SimNode node;
    private Consumer<Reflection> reflected = _ -> {};
    private Set<IpAddress> askers = Set.of();

    /** A question, or with what was seen its answer. */
    record Binding(@Nullable Spot seen) {}

    private record Keepalive() {}

    SimTraversal(SimNode node) {
        this.node = node;
    }

    SimTraversal telling(Consumer<Reflection> told) {
        reflected = told;
        return this;
    }

    @Override
    public void keep(Errands errands) {
        askers = errands.askers().keySet();
        errands.punches()
                .forEach(to ->
                        send(
                                IpsecResource.Connection.NAT_PORT,
                                new Spot(to.address(), to.port()),
                                new Keepalive()));
        errands.reflectors()
                .forEach(to ->
                        send(
                                IpsecResource.Connection.NAT_PORT,
                                new Spot(to, STUN_PORT),
                                new Binding(null)));
    }

    void receive(Spot from, Binding binding) {
        var seen = binding.seen();
        if (seen != null) {
            reflected.accept(new Reflection(from.address(), seen.address(), seen.port()));
        } else if (askers.contains(from.address())) {
            send(STUN_PORT, from, new Binding(from));
        }
    }

    private void send(int port, Spot to, Object what) {
        node.world().underlay().send(node.number(), port, to, BYTES, what);
    }
}
