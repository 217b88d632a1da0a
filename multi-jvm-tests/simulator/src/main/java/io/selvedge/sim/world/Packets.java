// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.IpAddress;
import io.selvedge.sim.ike.IkeDaemon;
import io.selvedge.sim.ike.OverlayPacket;
import io.selvedge.sim.ike.Sa;
import io.selvedge.sim.world.Verdict.Delivered;
import io.selvedge.sim.world.Verdict.Dropped;
import io.selvedge.sim.world.Verdict.Leaked;
import java.util.List;

/**
 * Traces a packet through the current state of the simulated hosts and network. The packet passes the sender's filter, the sender's routes (a healthy path, otherwise the relay, otherwise unreachable), the SAs at both ends, the filter of any relay, and the receiver's filter.
 */
public final class Packets {
    private static final int HOPS_MAX = 4;

    private final List<Machine> machines;

    Packets(List<Machine> machines) {
        this.machines = machines;
    }

    /**
     * The routing decision of a host for a packet that it sends or relays.
     */
    sealed interface Egress {}

    record Through(IkeDaemon daemon, Sa sa) implements Egress {}

    record Stopped(String why) implements Egress {}

    /**
     * The packet leaves the host unencrypted through the default route.
     */
    record InClear() implements Egress {}

    /**
     * Returns what would happen to a packet that a node sends now, without changing any state.
     */
    public Verdict send(int from, OverlayPacket packet) {
        return send(from, packet, false);
    }

    private Verdict send(int from, OverlayPacket packet, boolean counts) {
        int at = from;
        for (int hop = 0; hop < HOPS_MAX; hop++) {
            var machine = machines.get(at);
            if (!machine.isOn()) {
                return new Dropped(at, "the host is powered off");
            }
            switch (egress(machine, packet)) {
                case InClear() -> {
                    return new Leaked(at);
                }
                case Stopped(var why) -> {
                    return new Dropped(at, why);
                }
                case Through(var daemon, var sa) -> {
                    int next = landing(daemon, sa, packet, counts);
                    if (next < 0) {
                        return new Dropped(at, "the underlay has no route, or the peer lacks the SA");
                    }
                    at = next;
                }
            }
            var tables = machines.get(at).tables();
            if (tables.isLocal(packet.destination())) {
                return tables.lets(packet)
                        ? new Delivered(hop == 0)
                        : new Dropped(at, "rejected by the receiver's filter");
            }
        }
        return new Dropped(at, "routing loop");
    }

    /**
     * Returns whether an ICMP echo request would be answered now, without changing any state.
     */
    public boolean answers(int from, IpAddress source, IpAddress to, boolean direct) {
        var kind = direct ? OverlayPacket.Kind.DIRECT_ECHO : OverlayPacket.Kind.ECHO;
        int target = holder(to);
        return target >= 0
                && send(from, new OverlayPacket(source, to, kind, 84, null)) instanceof Delivered
                && send(target, new OverlayPacket(to, source, kind, 84, null)) instanceof Delivered;
    }

    /**
     * Sends an ICMP echo request that updates SA counters and NAT mappings, as real tunnel traffic does.
     * @param survives whether both the request and the reply escape random packet loss
     * @return whether the request is answered
     */
    boolean probe(int from, IpAddress source, IpAddress to, boolean direct, boolean survives) {
        var kind = direct ? OverlayPacket.Kind.DIRECT_ECHO : OverlayPacket.Kind.ECHO;
        var echo = new OverlayPacket(source, to, kind, 84, null);
        if (!survives) {
            if (egress(machines.get(from), echo) instanceof Through(var daemon, var sa)) {
                daemon.countOut(sa, echo);
            }
            return false;
        }
        int target = holder(to);
        return send(from, echo, true) instanceof Delivered
                && send(target, new OverlayPacket(to, source, kind, 84, null), true)
                        instanceof Delivered;
    }

    /**
     * Returns whether a node would send a packet through an SA that its peer has not installed yet. Userspace ESP always uses the newest SA, so the node agent cannot prevent this brief loss.
     */
    public boolean isSettling(int at, OverlayPacket packet, long now, long oneWayMillis) {
        return egress(machines.get(at), packet) instanceof Through(_, var sa)
                && sa.isAnswered(now, oneWayMillis);
    }

    private int holder(IpAddress address) {
        for (int node = 0; node < machines.size(); node++) {
            if (machines.get(node).isOn()
                    && machines.get(node).tables().addresses().contains(address)) {
                return node;
            }
        }
        return -1;
    }

    /**
     * Returns the node that receives a packet sent through an SA, or a negative value if the packet is dropped.
     */
    private int landing(IkeDaemon daemon, Sa sa, OverlayPacket packet, boolean counts) {
        if (counts) {
            daemon.countOut(sa, packet);
        }
        var landing = daemon.landing(sa, counts);
        if (landing == null || !machines.get(landing.node()).isOn()) {
            return -1;
        }
        var receiver = machines.get(landing.node()).daemon(landing.port());
        if (receiver == null
                || !receiver.accepts(daemon.peerSpi(sa), packet.source(), packet.destination())) {
            return -1;
        }
        if (counts) {
            receiver.countIn(daemon.peerSpi(sa), packet);
        }
        return landing.node();
    }

    Egress egress(Machine machine, OverlayPacket packet) {
        var tables = machine.tables();
        if (!tables.lets(packet)) {
            return new Stopped("rejected by the filter of the sender or relay");
        }
        var to = packet.destination();
        var direct = machine.direct();
        if (packet.kind() == OverlayPacket.Kind.DIRECT_ECHO && tables.probeRules()) {
            var sa = direct == null ? null : direct.outbound(packet.source(), to);
            if (sa != null && direct != null) {
                return new Through(direct, sa);
            }
            if (tables.probeStops()) {
                return new Stopped("no direct tunnel");
            }
        }
        var path = tables.pathRules().contains(to.isV6()) ? tables.path(to) : null;
        if (path != null) {
            var daemon =
                    path.device().equals(World.DEFAULTS.directDevice()) ? direct : machine.relay();
            var sa = daemon == null ? null : daemon.outbound(packet.source(), to);
            return sa == null || daemon == null
                    ? new Stopped("the path route has no tunnel")
                    : new Through(daemon, sa);
        }
        var relay = machine.relay().outbound(packet.source(), to);
        if (relay != null && !Machine.holds(tables.pathsAlone(), to)) {
            return new Through(machine.relay(), relay);
        }
        if (Machine.holds(tables.unreachable(), to)) {
            return new Stopped("unreachable route");
        }
        return tables.filtered() && Machine.holds(tables.guarded(), to)
                ? new Stopped("rejected by the filter rule against unencrypted traffic")
                : new InClear();
    }
}
