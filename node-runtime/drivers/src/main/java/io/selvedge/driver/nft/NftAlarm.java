// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.plan.FilterResource;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects pod traffic and signs of packet loss with nftables quotas. The kernel sends a
 * notification when a quota is depleted, so no polling is needed while traffic is healthy.
 *
 * <p>Each alarm has its own table. On a kernel without quota support the alarm is unavailable, and
 * other checks must detect the problem.
 */
public enum NftAlarm {
    /**
     * Fires when a packet passes a tunnel, unless it is a probe of a tunnel or from a cloud agent,
     * or is exempted by {@link #exemptions}.
     */
    TRAFFIC(
            "selvedge-traffic",
            """
            chain traffic {
            	ip dscp 0x05 accept
            	ip6 dscp 0x05 accept
            	ip6 daddr ff00::/8 accept
            	meta l4proto icmp ip length 33 accept
            	meta l4proto icmpv6 ip6 length 13 accept
            EXEMPTIONS
            	quota name "first"
            }
            chain enters {
            	type filter hook prerouting priority mangle; policy accept;
            	iifname TUNNELS goto traffic
            	iifname OVERLAY goto traffic
            }
            chain leaves {
            	type filter hook postrouting priority mangle; policy accept;
            	oifname TUNNELS goto traffic
            	oifname OVERLAY goto traffic
            }
            """,
            List.of()),

    /** Fires when a pod retransmits the SYN of a TCP connection through a tunnel. */
    UNANSWERED(
            "selvedge-unanswered",
            """
            chain forward {
            	type filter hook forward priority mangle; policy accept;
            	tcp flags & (syn | ack) == syn oifname TUNNELS ct state new ct status confirmed quota name "first"
            }
            """,
            List.of()),

    /**
     * Fires when this host appears to drop the pings that it should relay from one tunnel to
     * another. The sign is a ping that arrives although the previous ping between the same
     * addresses never left the host. The alarm also covers the probes from cloud agents to edges,
     * which it recognizes by {@link #AGENT_PROBE_BYTES}. Other pings of cloud pods are ignored,
     * because a NetworkPolicy may drop them.
     *
     * <p>Such pings are then traced through nftables until one leaves the host. The trace rule is
     * added only after the alarm fires, because any trace rule adds overhead to every chain on the
     * host.
     */
    UNRELAYED(
            "selvedge-unrelayed",
            """
            set stuck4 { type ipv4_addr . ipv4_addr; flags dynamic; timeout 1m; size 1024; }
            set stuck6 { type ipv6_addr . ipv6_addr; flags dynamic; timeout 1m; size 1024; }
            chain stuck {
            	quota name "first"
            }
            chain relayed {
            	ip saddr . ip daddr @stuck4 jump stuck
            	ip6 saddr . ip6 daddr @stuck6 jump stuck
            	update @stuck4 { ip saddr . ip daddr }
            	update @stuck6 { ip6 saddr . ip6 daddr }
            }
            chain enters {
            	type filter hook forward priority -400; policy accept;
            	icmp type echo-request iifname TUNNELS oifname TUNNELS goto relayed
            	icmpv6 type echo-request iifname TUNNELS oifname TUNNELS goto relayed
            	icmp type echo-request ip length 33 oifname TUNNELS goto relayed
            	icmpv6 type echo-request ip6 length 13 oifname TUNNELS goto relayed
            	icmp type echo-reply ip length 33 iifname TUNNELS ct state established goto relayed
            	icmpv6 type echo-reply ip6 length 13 iifname TUNNELS ct state established goto relayed
            }
            chain leaves {
            	type filter hook postrouting priority 400; policy accept;
            	icmp type { echo-request, echo-reply } delete @stuck4 { ip saddr . ip daddr }
            	icmpv6 type { echo-request, echo-reply } delete @stuck6 { ip6 saddr . ip6 daddr }
            }
            """,
            List.of("stuck limit rate 10/second meta nftrace set 1"));

    /**
     * The payload size of a cloud agent's probes to edges, in bytes. It results in the IPv4 and
     * IPv6 length fields that {@link #UNRELAYED} matches.
     */
    public static final int AGENT_PROBE_BYTES = 5;

    private static final Logger LOG = LoggerFactory.getLogger(NftAlarm.class);

    /**
     * The minimum interval between two alarms. Without it, a pod that repeatedly connects to a
     * nonexistent destination would trigger the alarm constantly.
     */
    private static final Duration MIN_ALARM_INTERVAL = Duration.ofSeconds(30);

    /**
     * The delay before the alarm's table is recreated, because the program that deleted it may
     * still be making changes.
     */
    private static final Duration REARM_DELAY = Duration.ofSeconds(5);

    private final String name;
    private final String chains;

    /** The nft script that inserts additional rules after the alarm has fired. */
    private final String onFireRules;

    NftAlarm(String name, String chains, List<String> onFireRules) {
        this.onFireRules =
                onFireRules.stream()
                        .map(rule -> "insert rule inet %s %s\n".formatted(name, rule))
                        .collect(Collectors.joining());
        this.name = name;
        this.chains = chains;
    }

    /** Returns the family and name of the alarm's table, in nft(8) syntax. */
    public String table() {
        return "inet " + name;
    }

    /**
     * Returns the name of the alarm's table without the family, as it appears in the kernel's quota
     * notifications.
     */
    public String tableName() {
        return name;
    }

    /**
     * Arms the alarm by installing its table after a short delay.
     *
     * @param plan supplies the current plan, or null, each time that the table is installed
     * @param listener runs on its own thread when the alarm fires; the table is not reset until the
     *     listener returns
     */
    public Armed arm(CommandRunner commands, Supplier<@Nullable Plan> plan, Runnable listener) {
        return arm(commands, plan, REARM_DELAY, listener);
    }

    /** Returns the rules that exempt the agent's own traffic and that of the probe pod. */
    private static String exemptions(@Nullable Plan plan) {
        var rules = new StringBuilder();
        if (plan == null) {
            return "";
        }
        for (var planned : plan.filter().values()) {
            if (planned.resource() instanceof FilterResource.FabricCidr(var cidr)) {
                rules.append(
                        "%1$s saddr %2$s %1$s daddr %2$s accept\n"
                                .formatted(cidr.isV6() ? "ip6" : "ip", cidr));
            }
        }
        for (var planned : plan.ip().values()) {
            if (planned.resource() instanceof IpResource.ProbePod(_, var cidrs)) {
                cidrs.forEach(cidr ->
                        rules.append(
                                "%1$s saddr %2$s accept\n%1$s daddr %2$s accept\n"
                                        .formatted(
                                                cidr.isV6() ? "ip6" : "ip", cidr.probeAddress())));
            }
        }
        return rules.toString();
    }

    Armed arm(
            CommandRunner commands,
            Supplier<@Nullable Plan> plan,
            Duration rearmDelay,
            Runnable listener) {
        var armed = new Armed(commands, plan, rearmDelay, listener);
        armed.rearm();
        return armed;
    }

    /** A quota alarm that has been armed on a host. Thread-safe. */
    public final class Armed {
        private final CommandRunner commands;
        private final Supplier<@Nullable Plan> plan;
        private final Duration rearmDelay;
        private final Runnable listener;
        private final AtomicBoolean rearmScheduled = new AtomicBoolean();
        private final AtomicBoolean firing = new AtomicBoolean();
        private volatile boolean installed;
        private volatile long nextArmAt = System.nanoTime();

        private Armed(
                CommandRunner commands,
                Supplier<@Nullable Plan> plan,
                Duration rearmDelay,
                Runnable listener) {
            this.commands = commands;
            this.plan = plan;
            this.rearmDelay = rearmDelay;
            this.listener = listener;
        }

        /**
         * Fires the alarm. Call this when the kernel reports that the alarm's quota is depleted.
         */
        public void fire() {
            if (firing.compareAndSet(false, true)) {
                Thread.ofVirtual().name(name).start(this::runListener);
            }
        }

        /** Returns whether the last attempt to install the alarm's table has succeeded. */
        public boolean isInstalled() {
            return installed;
        }

        private void runListener() {
            try {
                if (!onFireRules.isEmpty()) {
                    load(onFireRules);
                }
                listener.run();
            } finally {
                firing.set(false);
                rearm();
            }
        }

        /**
         * Schedules the alarm's table to be recreated, for example because another program may have
         * deleted it.
         */
        public void rearm() {
            if (rearmScheduled.compareAndSet(false, true)) {
                long delayNanos = Math.max(nextArmAt - System.nanoTime(), rearmDelay.toNanos());
                Thread.ofVirtual()
                        .name(name)
                        .start(() -> {
                            LockSupport.parkNanos(delayNanos);
                            nextArmAt = System.nanoTime() + MIN_ALARM_INTERVAL.toNanos();
                            rearmScheduled.set(false);
                            if (!firing.get()) {
                                installTable();
                            }
                        });
            }
        }

        private void installTable() {
            var tunnels = "{ %s }".formatted(String.join(", ", HostNetworkSettings.TUNNEL_DEVICES));
            var script =
                    """
                    add table %1$s
                    delete table %1$s
                    table %1$s {
                    quota first { over 1 bytes }
                    %2$s}
                    """
                            .formatted(
                                    table(),
                                    chains.replace("TUNNELS", tunnels)
                                            .replace("OVERLAY", HostNetworkSettings.OVERLAY_DEVICE)
                                            .replace("EXEMPTIONS", exemptions(plan.get())));
            installed = load(script);
        }

        private boolean load(String script) {
            try {
                commands.run(script, "nft", "-f", "-");
                return true;
            } catch (IOException failed) {
                LOG.atInfo().log(
                        "failed to install the optional nftables table {}, continuing"
                                + " without it: {}",
                        name,
                        failed.getMessage());
                return false;
            }
        }
    }
}
