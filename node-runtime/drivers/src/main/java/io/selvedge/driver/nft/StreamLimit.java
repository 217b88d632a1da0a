// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.IpAddress;
import io.selvedge.plan.FilterResource.Skeleton;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Rate;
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
    CONNECTIONS(FloodLimits.TCP_CONNECTIONS),
    SEGMENTS(FloodLimits.TCP_SEGMENTS),
    /** At once, two of Artery's largest frames. */
    OCTETS(FloodLimits.TCP_BYTES);

    /** The sets in which the kernel counts, for an hour, what it held back of whom. */
    static final String EXCEEDED = "paced";

    final Rate rate;

    StreamLimit(Rate rate) {
        this.rate = rate;
    }

    /** Returns the name, without the IP family, of the sets that track the rate per sender. */
    String set() {
        return name().toLowerCase(Locale.ROOT);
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
        var format =
                this == OCTETS ? "%d bytes/second burst %d bytes" : "%d/second burst %d packets";
        var limit = String.format(format, rate.tokens(), rate.burst());
        return String.join(
                " ",
                packets,
                "%s saddr @fabric%d %1$s daddr @fabric%2$d".formatted(ip, family),
                "%s != { %s }".formatted(node, unpaced),
                "update @%s%d { %s limit rate over %s }".formatted(set(), family, node, limit),
                "update @%s%d { %s counter } drop".formatted(EXCEEDED, family, node));
    }
}
