// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.IkeWorker;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.Rate;
import java.util.List;
import java.util.Locale;

/**
 * How often a hub answers a request of IKE at once to one address and port, and so to one node,
 * however many share its NAT. Anybody can claim to send from there. So what counts are answers,
 * which take a key; and a request above the limit is only made to wait, until it is repeated.
 * Offsets are bits from the UDP header on (RFC 7296, 3.1; RFC 3948, 2.2).
 */
enum IkeLimit {
    /**
     * A tunnel that comes and goes costs routes, records and reports: a tenth of a second and more.
     */
    AUTH(35, FloodLimits.IKE_AUTH),

    /** New children, and new keys. */
    CHILD(36, FloodLimits.IKE_CHILD),

    INFORMATIONAL(37, FloodLimits.IKE_INFORMATIONAL);

    /** Our daemons repeat a request after 1 and 2.4 s, and a node begins anew after some 5. */
    static final int WAIT_SECONDS = 2;

    static final int REMEMBERED_SECONDS = 30;

    /** For so long after an answer too many, requests wait. */
    static final int HASTY_SECONDS = 8;

    static final String CHAIN = "ike_waiting";

    /**
     * That chain, which knows a request again, by four of its encrypted bytes. These pass through
     * the packet's mark, so that any nft(8) knows the type of the sets.
     */
    static final List<String> WAITING =
            List.of(
                    "meta mark set @th,448,32",
                    "meta mark != @waited add @waited { meta mark } add @waiting { meta mark }",
                    "meta mark @waiting counter name \"ike_dropped\" drop",
                    "meta mark set 0");

    /** Longer than an answer that refuses a stranger, and shorter than one with a signature. */
    private static final int REFUSAL_MAX = 128;

    private static final int RESPONSE = 0x20;

    final int exchange;
    final Rate rate;

    IkeLimit(int exchange, Rate rate) {
        this.exchange = exchange;
        this.rate = rate;
    }

    /** Returns the name, without the IP family, of the sets that track the rate per sender. */
    String set() {
        return "ike" + name().toLowerCase(Locale.ROOT);
    }

    /** Likewise, of those who are above the limit. */
    String exceeded() {
        return "hasty" + name().toLowerCase(Locale.ROOT);
    }

    /**
     * Matches IKE, and no ESP, at the daemons' ports; {@code side} is {@code sport} or {@code
     * dport}.
     */
    static String ike(String side) {
        return "meta l4proto udp @th,64,32 0 udp %s { 4500, %s }".formatted(side, IkeWorker.PORTS);
    }

    /** For {@link NftRules#families}, as is the next. */
    String ofAnswers() {
        return "%s%s update @%sN { IP daddr . udp dport limit rate over %d/minute burst %d packets } update @%sN { IP daddr . udp dport }"
                .formatted(
                        header(RESPONSE),
                        this == AUTH ? " udp length > " + REFUSAL_MAX : "",
                        set(),
                        60 * rate.tokens() / rate.seconds(),
                        rate.burst(),
                        exceeded());
    }

    String ofRequests() {
        return "%s IP saddr . udp sport @%sN goto %s".formatted(header(0), exceeded(), CHAIN);
    }

    private String header(int flags) {
        return "@th,240,16 & 0xff%02x == 0x%02x%02x".formatted(RESPONSE, exchange, flags);
    }
}
