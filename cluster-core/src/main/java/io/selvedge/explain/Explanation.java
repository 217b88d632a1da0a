// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import java.util.Comparator;
import java.util.List;

/**
 * The chain by which packets of one node's pods reach another's, as the first of them sees it. Each
 * link needs those before it; where one is broken, those that cannot be without it are left out.
 */
public record Explanation(String from, String to, List<Reached> links) {
    /** What to do while a search is on that tells the reason. */
    static final String SOUGHT = "the reason is being looked for: ask again in some seconds";

    /**
     * Of broken links: what is known to stop packets goes before what only follows from that, and
     * where an end still looks for the reason nobody guesses.
     */
    public static final Comparator<Reached> BY_CAUSE =
            Comparator.comparing(Reached::isGuess)
                    .thenComparing(Comparator.comparing(Reached::isSought).reversed())
                    .thenComparing(Reached::link);

    public Explanation {
        links = List.copyOf(links);
    }

    /** What packets need, in order. */
    public enum Link {
        /** Both nodes belong to the fabric. */
        GRANT,
        /** Their pods may talk. */
        COMMUNITY,
        /** There is a way between them. */
        PATH,
        /** An IKE association stands on it. */
        IKE,
        /** No firewall of this machine drops them. */
        FILTER,
        /** The kernel sends them there. */
        ROUTE,
        /** Probes that go as they do are answered. */
        PROBES
    }

    /** Whether a link bears packets. */
    public enum State {
        HOLDS,
        /** It bears some, or might fail soon. */
        WEAK,
        BROKEN,
        /** Nobody can say yet. */
        UNKNOWN
    }

    /**
     * What is known of a link.
     *
     * @param records those that it rests on, each as {@code type subject@version}
     * @param fix what to do about it; empty while it holds, or where {@code says} tells
     */
    public record Reached(Link link, State state, String says, List<String> records, String fix) {
        public Reached {
            records = List.copyOf(records);
        }

        /** Whether it lacks a tunnel or an answer, and tells no more than where to look for why. */
        boolean isGuess() {
            return !fix.isEmpty() && (link == Link.PATH || link == Link.IKE || link == Link.PROBES);
        }

        boolean isSought() {
            return fix.equals(SOUGHT);
        }

        /** The same once packets pass. */
        public Reached passed() {
            return new Reached(link, State.HOLDS, "packets pass just now", records, "");
        }

        /** The same once packets do not pass. */
        public Reached lost() {
            return new Reached(
                    link, State.BROKEN, "no packet is answered just now; " + says, records, SOUGHT);
        }
    }
}
