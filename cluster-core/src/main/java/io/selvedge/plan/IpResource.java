// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A resource that Selvedge manages in the kernel's IP stack, such as a device, address, route,
 * routing rule or sysctl. Tunnels and the packet filter have their own resource types.
 */
public sealed interface IpResource extends HostResource {
    /** A policy routing rule. The kernel evaluates rules in ascending order of priority. */
    sealed interface Rule extends IpResource {
        int priority();
    }

    /**
     * The TOS value that marks probes of a specific tunnel. It is an unassigned DSCP code point
     * (RFC 2474).
     */
    int PROBE_TOS = 0x14;

    /** The TOS value that marks probes of a peer through the relay. It is also unassigned. */
    int RELAY_PROBE_TOS = 0x0c;

    /**
     * Selvedge's own network device: a bridge without ports that is up. It only has addresses
     * assigned and does not forward traffic.
     */
    record Device(String name) implements IpResource {
        @Override
        public String key() {
            return "device " + name;
        }
    }

    /** A local /32 or /128 address on Selvedge's own device. */
    record Address(IpAddress address, String device) implements IpResource {
        @Override
        public String key() {
            return "address " + address + " dev " + device;
        }
    }

    /**
     * A routing rule that sends packets for a prefix to the main table. For example, it routes
     * packets for local pods before any tunnel route can match.
     */
    record RuleToMain(Cidr to, int priority) implements Rule {
        @Override
        public String key() {
            return "rule to " + to + " lookup main priority " + priority;
        }
    }

    /**
     * Makes packets for a prefix skip foreign routing rules, such as those of a VPN, that come
     * before Selvedge's rules. Nothing is installed in the kernel while there are no such rules.
     * Requires a {@link RuleToMain} for the same prefix with {@link
     * HostNetworkSettings#LAST_PRIORITY}.
     */
    record BypassRule(Cidr to) implements IpResource {
        @Override
        public String key() {
            return "precedence " + to;
        }
    }

    /** A routing rule that looks up all packets of one IP family in the given table. */
    record RuleToTable(boolean v6, int table, int priority) implements Rule {
        @Override
        public String key() {
            return (v6 ? "rule v6" : "rule") + " lookup " + table + " priority " + priority;
        }
    }

    /**
     * A routing rule that sends packets for the host's own network to the main table, if they come
     * from the host or its pods. Relayed packets still follow the fabric's routes.
     *
     * @param from the incoming device, or {@code lo} for packets from the host itself
     */
    record UnderlayRule(Cidr to, String from, int priority) implements Rule {
        @Override
        public String key() {
            return "near " + to + " from " + from + " priority " + priority;
        }
    }

    /**
     * A routing rule that sends tunnel probes to a dedicated table. Probes are recognized by the
     * node's fabric address as source and by their TOS value. An echo reply has the TOS of its
     * request, so replies use the same table.
     */
    record ProbeRule(IpAddress from, int table, int priority) implements Rule {
        public int tos() {
            return table == HostNetworkSettings.RELAY_TABLE ? RELAY_PROBE_TOS : PROBE_TOS;
        }

        @Override
        public String key() {
            return "probes from %s lookup %d priority %d".formatted(from, table, priority);
        }
    }

    /**
     * A routing rule that sends the reply to a tunnel probe back through the device on which the
     * probe arrived. IPv6 needs this rule because the kernel ignores the traffic class of an echo
     * reply during the route lookup.
     */
    record ProbeReplyRule(IpAddress from, String device, int table, int priority) implements Rule {
        @Override
        public String key() {
            return "answers from %s dev %s lookup %d priority %d"
                    .formatted(from, device, table, priority);
        }
    }

    /**
     * A routing rule that rejects tunnel probes that have no route in the probe table, so that they
     * cannot take another path.
     */
    record ProbeRejectRule(IpAddress from, int priority) implements Rule {
        @Override
        public String key() {
            return "probes from %s unreachable priority %d".formatted(from, priority);
        }
    }

    /**
     * A route that sends packets for a peer's prefix through a healthy tunnel.
     *
     * @param mtu the path MTU in bytes, or 0 to use the device's MTU
     */
    record PathRoute(Cidr to, String device, IpAddress source, int mtu) implements IpResource {
        public PathRoute(Cidr to, String device, IpAddress source) {
            this(to, device, source, 0);
        }

        /** Returns a copy of this route with a different MTU. */
        public PathRoute withMtu(int newMtu) {
            return new PathRoute(to, device, source, newMtu);
        }

        public PathRoute withDevice(String newDevice) {
            return new PathRoute(to, newDevice, source, mtu);
        }

        @Override
        public String key() {
            var text = "path " + to + " dev " + device + " src " + source;
            return mtu == 0 ? text : text + " mtu " + mtu;
        }
    }

    /**
     * The VXLAN-GPE device {@link HostNetworkSettings#OVERLAY_DEVICE}, which encapsulates pod
     * traffic between clusters. It has no addresses, because each route names the outer addresses.
     */
    record OverlayDevice() implements IpResource {
        /** Returns whether the node has the device, and may thus have {@link OverlayRoute}s. */
        public static boolean isPlanned(Plan plan) {
            return plan.ip().containsKey(new OverlayDevice().key());
        }

        @Override
        public String key() {
            return "overlay-device";
        }
    }

    /**
     * A route that sends packets for a prefix of a remote cluster into the overlay. Like a {@link
     * PathRoute}, it depends on the health of tunnels, is not part of the plan, and is installed in
     * {@link HostNetworkSettings#PATH_TABLE}. The outer packet is routed like any other packet, so
     * a route must lead {@code outerDestination} into a tunnel.
     *
     * <p>Only nodes with an {@link OverlayDevice} have these routes, one for each pod CIDR in the
     * admission of a reachable cluster:
     *
     * <ul>
     *   <li>An edge, or a cloud node whose CNI plugin is Selvedge, sends from its fabric address to
     *       the fabric address of a connector that reaches the cluster.
     *   <li>A connector sends from its control address to the control address of a connector of
     *       that cluster, or of a host connector that relays. It may also send from its fabric
     *       address to the fabric address of another connector of its own cluster.
     * </ul>
     *
     * <p>The plan contains all other routes: the {@link InboundOverlayRoute}s of connectors, and
     * the {@link EdgeRoute}s of cloud nodes that run Flannel or Calico.
     *
     * @param source the source address of packets from the host itself, which must be a local
     *     address in the cluster's pod CIDRs and in the IP family of {@code to}; null if the node
     *     has none
     */
    record OverlayRoute(
            Cidr to, IpAddress outerSource, IpAddress outerDestination, @Nullable IpAddress source)
            implements IpResource {
        /**
         * Returns whether the route leads to a control address. Such a route applies only to
         * packets with {@link #PROBE_TOS}, which verify that the host relays between two members.
         * All other packets for the address use its own tunnel.
         */
        public boolean isForProbes() {
            return ClusterAdmission.CONTROL_RANGE.contains(to);
        }

        @Override
        public String key() {
            return "overlay %s dev %s from %s to %s%s"
                    .formatted(
                            to,
                            HostNetworkSettings.OVERLAY_DEVICE,
                            outerSource,
                            outerDestination,
                            source == null ? "" : " src " + source);
        }
    }

    /**
     * A route on a connector that passes packets from the overlay on to the node of its own cluster
     * that has the prefix. It applies only to packets that came from the overlay, so traffic within
     * the cluster is not encapsulated. Both outer addresses are fabric addresses. The route is part
     * of the plan, because the route of the outer packet selects the tunnel.
     */
    record InboundOverlayRoute(Cidr to, IpAddress outerSource, IpAddress outerDestination)
            implements IpResource {
        @Override
        public String key() {
            return "inbound " + to + " from " + outerSource + " to " + outerDestination;
        }
    }

    /** A routing rule that applies the {@link InboundOverlayRoute}s to packets from the overlay. */
    record InboundOverlayRule(boolean v6, int priority) implements Rule {
        @Override
        public String key() {
            return "inbound-rule " + (v6 ? "v6" : "v4") + " priority " + priority;
        }
    }

    /** A route that sends only probes, of any size, to a peer through an established tunnel. */
    record ProbeRoute(IpAddress to, String device, IpAddress source) implements IpResource {
        @Override
        public String key() {
            return "probed " + to + " dev " + device + " src " + source;
        }
    }

    /**
     * A route to an edge's pods on a node that runs another CNI plugin, for packets that none of
     * the node's own tunnels match. It takes precedence over that plugin's routes, which could send
     * the packets to the edge unencrypted.
     *
     * @param hop the next hop, or null to make the prefix unreachable
     */
    record EdgeRoute(Cidr to, @Nullable NextHop hop) implements IpResource {
        @Override
        public String key() {
            return "edge " + to + " " + (hop == null ? "unreachable" : hop.ipRouteArgs());
        }
    }

    /**
     * The next hop of a route: the router, the device, and the source address for packets from the
     * host itself.
     */
    record NextHop(IpAddress via, String device, IpAddress source) {
        /** Returns the next hop in the syntax of ip-route(8). */
        public String ipRouteArgs() {
            return "via " + via + " dev " + device + " src " + source;
        }
    }

    /** A route through a specific uplink. */
    record UplinkRoute(Cidr to, int table, Uplink uplink) implements IpResource {
        @Override
        public String key() {
            return "uplink " + to + " table " + table + " " + uplink.ipRouteArgs();
        }
    }

    /**
     * A routing rule that looks up packets with an uplink's source address in that uplink's table.
     */
    record SourceRule(IpAddress from, int table, int priority) implements Rule {
        @Override
        public String key() {
            return "source " + from + " lookup " + table + " priority " + priority;
        }
    }

    /** A routing rule that uses all routes of the main table except its default routes. */
    record NonDefaultRoutesRule(boolean v6, int priority) implements Rule {
        @Override
        public String key() {
            return "specific " + (v6 ? "v6" : "v4") + " priority " + priority;
        }
    }

    /**
     * A fail-closed route that makes a prefix unreachable unless a tunnel route matches. It is
     * installed in the main table with the highest metric.
     */
    record UnreachableRoute(Cidr to) implements IpResource {
        @Override
        public String key() {
            return "unreachable " + to;
        }
    }

    /**
     * A route that sends a service CIDR to Selvedge's own device, so that packets from the host
     * itself reach the service NAT rules.
     */
    record DeviceRoute(Cidr to, String device) implements IpResource {
        @Override
        public String key() {
            return "route " + to + " dev " + device;
        }
    }

    /**
     * The CNI bridge. It is up, and its only addresses are the gateway addresses of the local pod
     * CIDRs.
     */
    record PodBridge(String name, SortedSet<Cidr> podCidrs) implements IpResource {
        public PodBridge {
            podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
        }

        @Override
        public String key() {
            return "bridge " + name + " pods " + joined(podCidrs);
        }
    }

    /**
     * A network namespace on the CNI bridge in which the kernel answers probes, so that probes take
     * the same path as pod traffic. It runs no container and has the {@link Cidr#probeAddress}
     * address of each local pod CIDR.
     */
    record ProbePod(String bridge, SortedSet<Cidr> podCidrs) implements IpResource {
        public ProbePod {
            podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
        }

        @Override
        public String key() {
            return "probe on " + bridge + " pods " + joined(podCidrs);
        }
    }

    private static String joined(SortedSet<Cidr> cidrs) {
        return cidrs.stream().map(Cidr::toString).collect(Collectors.joining(","));
    }

    /**
     * Enables packet forwarding on a network device, even if replies arrive on a different device.
     * For a device that Selvedge manages, this resource also requires that the device is up and has
     * its MTU, routes and bridge ports. A device that does not exist yet is left alone, because it
     * will inherit the default sysctls when it is created.
     */
    record DeviceForwarding(String device) implements IpResource {
        @Override
        public String key() {
            return "forwarding dev " + device;
        }
    }

    /** A kernel setting under {@code net.}, named in the dotted notation of sysctl(8). */
    record Sysctl(String name, String value) implements IpResource {
        @Override
        public String key() {
            return "sysctl " + name + "=" + value;
        }
    }
}
