// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.FilterResource.Skeleton;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * How much TCP a hub takes from one node's fabric address, which is the cluster plane's and the
 * API's. TCP sends again what is dropped, so who is above a limit is late, loses nothing, and is
 * not taken for a flooder.
 */
enum StreamLimit {
    /**
     * Each costs a TLS handshake. Counted by the answer that accepts one: to knock while the JVM is
     * away costs nothing.
     */
    CONNECTIONS(1, 12),
    SEGMENTS(64, 256),
    /** At once, two of Artery's largest frames. */
    OCTETS(16 << 10, 128 << 10);

    /** The sets in which the kernel counts, for an hour, what it held back of whom. */
    static final String EXCEEDED = "paced";

    final int perSecond;
    final int burst;

    StreamLimit(int perSecond, int burst) {
        this.perSecond = perSecond;
        this.burst = burst;
    }

    /** As {@link SenderLimit#set}. */
    String set() {
        return name().toLowerCase(Locale.ROOT);
    }

    int forgottenSeconds() {
        return burst / perSecond + 2;
    }

    /** Those of {@link #CONNECTIONS} are for the output hook, the others for input. */
    List<String> rules(Skeleton skeleton) {
        var rules = new ArrayList<String>();
        for (boolean v6 : List.of(false, true)) {
            var unpaced =
                    skeleton.unpaced().stream()
                            .filter(each -> each.isV6() == v6)
                            .map(IpAddress::toString)
                            .collect(Collectors.joining(", "));
            if (!unpaced.isEmpty()) {
                rules.add(rule(v6 ? "ip6" : "ip", v6 ? 6 : 4, unpaced));
            }
        }
        return rules;
    }

    private String rule(String ip, int family, String unpaced) {
        var packets =
                this == CONNECTIONS ? "tcp flags & (syn | ack) == syn | ack" : "meta l4proto tcp";
        var node = ip + (this == CONNECTIONS ? " daddr" : " saddr");
        var rate =
                this == OCTETS
                        ? "%d bytes/second burst %d bytes".formatted(perSecond, burst)
                        : "%d/second burst %d packets".formatted(perSecond, burst);
        return String.join(
                " ",
                packets,
                "%s saddr @fabric%d %1$s daddr @fabric%2$d".formatted(ip, family),
                "%s != { %s }".formatted(node, unpaced),
                "update @%s%d { %s limit rate over %s }".formatted(set(), family, node, rate),
                "update @%s%d { %s counter } drop".formatted(EXCEEDED, family, node));
    }
}
