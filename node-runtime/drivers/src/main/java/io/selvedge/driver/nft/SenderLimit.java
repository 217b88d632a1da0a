// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import java.util.Locale;

/**
 * How many datagrams of one node the kernel lets through to a port between fabric addresses: at
 * least twice as many as the node itself would look at, so that what an honest one sends is never
 * cut, and a flood is dropped before anybody has to read it.
 */
public enum SenderLimit {
    GOSSIP(512),
    REPORTS(8_192),

    /**
     * On a hub all else together, as echo requests; but answers, and what holders of the authority
     * send.
     */
    OTHERS(1_024);

    public static final int PER_SECOND = 320;

    /** Of each family; later ones are limited by the node alone. */
    static final int SENDERS_MAX = 16_384;

    /** The sets in which the kernel counts, for an hour, what it dropped of whom. */
    static final String EXCEEDED = "flooders";

    private final int burst;

    SenderLimit(int burst) {
        this.burst = burst;
    }

    public int burst() {
        return burst;
    }

    /** The sets in which the kernel remembers who sent how much lately, without their family. */
    String set() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whoever was silent for so long has its whole burst again, and need not be remembered. */
    int forgottenSeconds() {
        return burst / PER_SECOND + 1;
    }
}
