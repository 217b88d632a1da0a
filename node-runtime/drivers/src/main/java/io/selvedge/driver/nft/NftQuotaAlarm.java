// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.Commands;
import io.selvedge.plan.HostConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells when packets fare ill. The kernel says so by itself, for a quota that is used up, so it
 * costs nothing while all is well. Each is a table of its own: on a kernel without quotas there is
 * none, and others have to notice.
 */
public enum NftQuotaAlarm {
    /** A pod begins to talk TCP through a tunnel, and sends its first packet again. */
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
     * A ping is to be relayed from tunnel to tunnel, and the last of its ends never left. From then
     * on these are traced, until one does. Not before: while any rule may trace, the kernel
     * prepares for it in every chain of the machine.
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
            }
            chain leaves {
            	type filter hook postrouting priority 400; policy accept;
            	icmp type echo-request delete @stuck4 { ip saddr . ip daddr }
            	icmpv6 type echo-request delete @stuck6 { ip6 saddr . ip6 daddr }
            }
            """,
            List.of("stuck limit rate 10/second meta nftrace set 1"));

    private static final Logger LOG = LoggerFactory.getLogger(NftQuotaAlarm.class);

    /** At least between two signs: pods may ask for what is not there, again and again. */
    private static final Duration REST = Duration.ofSeconds(30);

    /** Before the table is made anew: whoever took it may not be done yet. */
    private static final Duration SETTLING = Duration.ofSeconds(5);

    private final String name;
    private final String chains;

    /** The script of the rules that come once it has tripped. */
    private final String tripped;

    NftQuotaAlarm(String name, String chains, List<String> tripped) {
        this.tripped =
                tripped.stream()
                        .map(rule -> "insert rule inet %s %s\n".formatted(name, rule))
                        .collect(Collectors.joining());
        this.name = name;
        this.chains = chains;
    }

    /** With its family, as nft(8) takes both. */
    public String table() {
        return "inet " + name;
    }

    /** The name alone, by which the kernel tells of its quota. */
    public String tableName() {
        return name;
    }

    /**
     * Has the kernel watch, soon.
     *
     * @param listener run in a thread of its own; until it returns, the table stays as it is
     */
    public Stretched stretch(Commands commands, Runnable listener) {
        var wire = new Stretched(commands, listener);
        wire.renew();
        return wire;
    }

    /** One on a machine. Thread-safe. */
    public final class Stretched {
        private final Commands commands;
        private final Runnable listener;
        private final AtomicBoolean rests = new AtomicBoolean();
        private final AtomicBoolean tells = new AtomicBoolean();
        private volatile long restsUntil = System.nanoTime();

        private Stretched(Commands commands, Runnable listener) {
            this.commands = commands;
            this.listener = listener;
        }

        /** The kernel has said that the quota is used up. */
        public void trip() {
            if (tells.compareAndSet(false, true)) {
                Thread.ofVirtual().name(name).start(this::tell);
            }
        }

        private void tell() {
            try {
                if (!tripped.isEmpty()) {
                    load(tripped);
                }
                listener.run();
            } finally {
                tells.set(false);
                renew();
            }
        }

        /** Has the table made anew, soon: somebody may have taken it. */
        public void renew() {
            if (rests.compareAndSet(false, true)) {
                long pause = Math.max(restsUntil - System.nanoTime(), SETTLING.toNanos());
                Thread.ofVirtual()
                        .name(name)
                        .start(() -> {
                            LockSupport.parkNanos(pause);
                            restsUntil = System.nanoTime() + REST.toNanos();
                            rests.set(false);
                            if (!tells.get()) {
                                make();
                            }
                        });
            }
        }

        private void make() {
            var tunnels = "{ %s }".formatted(String.join(", ", HostConfig.TUNNEL_DEVICES));
            var script =
                    """
                    add table %1$s
                    delete table %1$s
                    table %1$s {
                    quota first { over 1 bytes }
                    %2$s}
                    """
                            .formatted(table(), chains.replace("TUNNELS", tunnels));
            load(script);
        }

        private void load(String script) {
            try {
                commands.run(script, "nft", "-f", "-");
            } catch (IOException failed) {
                LOG.atInfo().log("this node does without {}: {}", name, failed.getMessage());
            }
        }
    }
}
