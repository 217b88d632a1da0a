// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery.Asked;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.dns.message.Sections;
import io.selvedge.dns.message.WireAnswer;
import java.util.LinkedHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches answers from upstream DNS servers, including expired ones that can be served stale. Names that do not exist use a separate partition, so that a flood of such queries cannot evict existing names.
 */
final class UpstreamCache {
    private static final int TTL_MAX = 3_600;
    private static final int NEGATIVE_TTL_MAX = 60;

    private final Room found = new Room(2 << 20);
    private final Room missing = new Room(1 << 19);

    /**
     * A cached answer with its arrival time and lifetime in milliseconds.
     */
    static final class Kept {
        final WireAnswer answer;
        final boolean positive;
        final long at;
        final long millis;

        /**
         * The time before which the upstream servers are not queried for a fresh answer.
         */
        long quietUntil = Long.MIN_VALUE;

        Kept(WireAnswer answer, boolean positive, long at, long millis) {
            this.answer = answer;
            this.positive = positive;
            this.at = at;
            this.millis = millis;
        }

        boolean isFailure() {
            return answer.rcode() == Rcode.SERVFAIL;
        }

        /**
         * Creates a cache entry with capped TTLs. A negative answer without an SOA record expires immediately.
         */
        static Kept of(Question question, Sections sections, long now) {
            boolean positive =
                    sections.rcode() == Rcode.NOERROR
                            && sections.answers().stream()
                                    .anyMatch(each ->
                                            each.type() == question.type()
                                                    || question.type() == DnsType.ANY);
            int most =
                    positive
                            ? TTL_MAX
                            : Math.min(
                                    NEGATIVE_TTL_MAX,
                                    sections.authority().stream()
                                            .filter(each -> each.type() == DnsType.SOA)
                                            .mapToInt(ResourceRecord::negativeTtl)
                                            .findFirst()
                                            .orElse(0));
            var bounded = sections.with(each -> each.lasting(Math.min(each.ttl(), most)));
            int seconds =
                    Stream.concat(bounded.answers().stream(), bounded.authority().stream())
                            .mapToInt(ResourceRecord::ttl)
                            .min()
                            .orElse(0);
            return new Kept(
                    new WireAnswer(question.name(), bounded, 0), positive, now, 1_000L * seconds);
        }
    }

    @Nullable Kept get(Asked asked) {
        var kept = found.entries.get(asked);
        return kept == null ? missing.entries.get(asked) : kept;
    }

    void put(Asked asked, Kept kept) {
        if (kept.positive && kept.millis == 0) {
            return;
        } // An answer with TTL 0 must not be cached (RFC 8767, section 7).
        found.remove(asked);
        missing.remove(asked);
        (kept.answer.rcode() == Rcode.NOERROR ? found : missing).add(asked, kept);
    }

    /**
     * A cache partition with a size limit in bytes and least-recently-used eviction.
     */
    private static final class Room {
        private final LinkedHashMap<Asked, Kept> entries = new LinkedHashMap<>(16, 0.75f, true);
        private int free;

        Room(int bytes) {
            this.free = bytes;
        }

        void add(Asked asked, Kept kept) {
            entries.put(asked, kept);
            free -= weight(asked, kept);
            while (free < 0) {
                remove(entries.firstEntry().getKey());
            }
        }

        void remove(Asked asked) {
            var kept = entries.remove(asked);
            free += kept == null ? 0 : weight(asked, kept);
        }

        private static int weight(Asked asked, Kept kept) {
            return 150
                    + kept.answer.weight()
                    + asked.question().name().labels().stream()
                            .mapToInt(label -> 48 + label.length())
                            .sum();
        }
    }
}
