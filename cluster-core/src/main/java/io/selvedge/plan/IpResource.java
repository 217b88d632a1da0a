// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What Selvedge keeps in the kernel's IP stack, beside the tunnels and the filter. */
public sealed interface IpResource extends Resource {
    /** A policy routing rule. The kernel evaluates rules in ascending order of priority. */
    sealed interface Rule extends IpResource {
        int priority();
    }

    /** The TOS of probes of single tunnels: a code point that nobody assigned (RFC 2474). */
    int PROBE_TOS = 0x14;

    /** Our own device: a bridge without ports, up. It holds addresses and no traffic. */
    record Device(String name) implements IpResource {
        @Override
        public String key() {
            return "device " + name;
        }
    }

    /** A local address, as /32 or /128, on our own device. */
    record Address(IpAddress address, String device) implements IpResource {
        @Override
        public String key() {
            return "address " + address + " dev " + device;
        }
    }

    /** Packets to an own pod CIDR are routed by the main table, before any tunnel's. */
    record RuleToMain(Cidr to, int priority) implements Rule {
        @Override
        public String key() {
            return "rule to " + to + " lookup main priority " + priority;
        }
    }

    /**
     * Packets to a prefix pass over the rules that others, as VPNs do, have put before ours. Is
     * nothing in the kernel while there are none; stands only beside a {@link RuleToMain} of the
     * prefix with {@link HostConfig#LAST_PRIORITY}.
     */
    record Precedence(Cidr to) implements IpResource {
        @Override
        public String key() {
            return "precedence " + to;
        }
    }

    /** All packets of a family are routed by another table, if it has a route. */
    record RuleToTable(boolean v6, int table, int priority) implements Rule {
        @Override
        public String key() {
            return (v6 ? "rule v6" : "rule") + " lookup " + table + " priority " + priority;
        }
    }

    /**
     * Packets to the host's own network are routed by the main table, if the host or its pods send
     * them: what is only relayed goes on to where the fabric says.
     *
     * @param from the device that they come in by; {@code lo} for the host's own
     */
    record NearRule(Cidr to, String from, int priority) implements Rule {
        @Override
        public String key() {
            return "near " + to + " from " + from + " priority " + priority;
        }
    }

    /**
     * Probes of single tunnels, known by the node's own address and a TOS of their own, are routed
     * by a table that holds these only. An echo keeps its TOS, so its answer is, too.
     */
    record ProbeRule(IpAddress from, int table, int priority) implements Rule {
        @Override
        public String key() {
            return "probes from %s lookup %d priority %d".formatted(from, table, priority);
        }
    }

    /**
     * Answers to probes of single tunnels go back by the device that the probe came in by. IPv6
     * routes them by that alone: the answer to an echo has its class, but none while its way is
     * looked for.
     */
    record AnswerRule(IpAddress from, String device, int table, int priority) implements Rule {
        @Override
        public String key() {
            return "answers from %s dev %s lookup %d priority %d"
                    .formatted(from, device, table, priority);
        }
    }

    /** Probes of single tunnels go no other way. */
    record ProbeStop(IpAddress from, int priority) implements Rule {
        @Override
        public String key() {
            return "probes from %s unreachable priority %d".formatted(from, priority);
        }
    }

    /**
     * A path that carries: packets to a prefix of a peer go by its tunnel.
     *
     * @param mtu the largest packet that passes, in bytes; 0 where the device's own does
     */
    record PathRoute(Cidr to, String device, IpAddress source, int mtu) implements IpResource {
        public PathRoute(Cidr to, String device, IpAddress source) {
            this(to, device, source, 0);
        }

        /** The same way for packets of another size. */
        public PathRoute limited(int other) {
            return new PathRoute(to, device, source, other);
        }

        public PathRoute by(String other) {
            return new PathRoute(to, other, source, mtu);
        }

        @Override
        public String key() {
            var way = "path " + to + " dev " + device + " src " + source;
            return mtu == 0 ? way : way + " mtu " + mtu;
        }
    }

    /**
     * A tunnel that stands: probes of it go to the peer by it, of any size, and nothing else does.
     */
    record ProbeRoute(IpAddress to, String device, IpAddress source) implements IpResource {
        @Override
        public String key() {
            return "probed " + to + " dev " + device + " src " + source;
        }
    }

    /**
     * Where a node beside another CNI sends packets for an edge's pods that no tunnel of its own
     * takes. Goes before that CNI's routes, which may lead to the edge in clear.
     *
     * @param hop null for nowhere
     */
    record EdgeRoute(Cidr to, @Nullable Hop hop) implements IpResource {
        @Override
        public String key() {
            return "edge " + to + " " + (hop == null ? "unreachable" : hop.words());
        }
    }

    /** The next router on a device, and the address from which the host itself sends there. */
    record Hop(IpAddress via, String device, IpAddress source) {
        /** As ip-route(8) has them. */
        public String words() {
            return "via " + via + " dev " + device + " src " + source;
        }
    }

    /** A way by one of several uplinks. */
    record UplinkRoute(Cidr to, int table, Uplink by) implements IpResource {
        @Override
        public String key() {
            return "uplink " + to + " table " + table + " " + by.words();
        }
    }

    /** What comes from the address of an uplink is routed by that one's table. */
    record SourceRule(IpAddress from, int table, int priority) implements Rule {
        @Override
        public String key() {
            return "source " + from + " lookup " + table + " priority " + priority;
        }
    }

    /** All routes of the main table but its default ones. */
    record SpecificRule(boolean v6, int priority) implements Rule {
        @Override
        public String key() {
            return "specific " + (v6 ? "v6" : "v4") + " priority " + priority;
        }
    }

    /** Fail closed: where no tunnel leads, the prefix is unreachable (last metric, main table). */
    record Unreachable(Cidr to) implements IpResource {
        @Override
        public String key() {
            return "unreachable " + to;
        }
    }

    /** Service addresses are routed to our own device, so that the host's own packets translate. */
    record DeviceRoute(Cidr to, String device) implements IpResource {
        @Override
        public String key() {
            return "route " + to + " dev " + device;
        }
    }

    /** The CNI bridge, up, with the gateway of each own pod CIDR and no other address. */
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
     * A pod without a container: a network namespace on the CNI bridge whose kernel answers probes,
     * so that they take the way of pods' packets. It has {@link Cidr#probe} of each own pod CIDR.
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
     * A device between which and others packets are forwarded, whichever way their answers come.
     * One of ours is up as well, with its MTU, routes and ports. One that is not there yet forwards
     * all it can: the kernel gives it the settings of the default.
     */
    record Forwarder(String device) implements IpResource {
        @Override
        public String key() {
            return "forwarding dev " + device;
        }
    }

    /** A kernel setting, named with dots as sysctl(8) does, below {@code net.}. */
    record Sysctl(String name, String value) implements IpResource {
        @Override
        public String key() {
            return "sysctl " + name + "=" + value;
        }
    }
}
