// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuery.Asked;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.Sections;
import io.selvedge.dns.resolve.Upstreams.Upstream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves one question through the upstream DNS servers. When a server fails or is slow, the next one is queried, and the first answer from any of them is used.
 */
final class Exchange {
    static final long NEXT_MILLIS = 700;

    /**
     * The overall timeout of an upstream lookup. It is shorter than the five seconds that pod resolvers wait.
     */
    static final long END_MILLIS = 3_000;

    private final Asked asked;
    private final List<Upstream> left;
    private final ResolverIo outside;
    private final Consumer<@Nullable Sections> done;
    private final List<ResolverIo.Begun> begun = new ArrayList<>();
    private final Map<Upstream, Long> silentSince = new HashMap<>();
    private int turn;

    /**
     * Prepares a lookup without starting it.
     * @param done receives the answer, or null if no server provided one
     */
    Exchange(
            Asked asked,
            List<Upstream> upstreams,
            ResolverIo outside,
            Consumer<@Nullable Sections> done) {
        this.asked = asked;
        this.left = new ArrayList<>(upstreams);
        this.outside = outside;
        this.done = done;
    }

    void begin() {
        begun.add(outside.after(END_MILLIS, () -> end(null)));
        askEach();
    }

    private void askEach() {
        begun.add(outside.after(NEXT_MILLIS, this::askEach));
        var upstream = left.get(turn++ % left.size());
        silentSince.putIfAbsent(upstream, outside.millis());
        ask(upstream, false, true);
    }

    private void ask(Upstream upstream, boolean tcp, boolean edns) {
        int id = (int) outside.random() & 0xffff;
        var heard = new AtomicBoolean();
        begun.add(
                outside.ask(
                        upstream.address(),
                        tcp,
                        DnsQuery.write(id, asked, edns),
                        bytes -> {
                            var response = bytes == null ? null : DnsResponse.parse(bytes);
                            if ((bytes == null || (response != null && fits(response, id)))
                                    && !heard.getAndSet(true)) {
                                hear(upstream, response, tcp, edns);
                            }
                        }));
    }

    /**
     * Returns whether a response matches the query (RFC 5452, section 9.1). A response that does not match may be spoofed, so it is ignored while waiting for the real one.
     */
    private boolean fits(DnsResponse response, int id) {
        return response.id() == id
                && (response.question() == null
                        ? !isAnswer(response.sections().rcode())
                        : asked.question().equals(response.question()));
    }

    private static boolean isAnswer(Rcode rcode) {
        return rcode == Rcode.NOERROR || rcode == Rcode.NXDOMAIN;
    }

    private void hear(
            Upstream upstream, @Nullable DnsResponse response, boolean tcp, boolean edns) {
        silentSince.remove(upstream);
        if (response == null || response.sections().rcode() == Rcode.REFUSED) {
            upstream.failed();
            giveUp(upstream);
            return;
        }
        upstream.answered();
        var rcode = response.sections().rcode();
        if (response.truncated() && !tcp) {
            ask(upstream, true, edns);
        } else if (rcode == Rcode.FORMERR && edns) {
            ask(upstream, tcp, false);
        } else if (isAnswer(rcode) && !response.truncated()) {
            end(response.sections());
        } else {
            giveUp(upstream);
        }
    }

    private void giveUp(Upstream upstream) {
        left.remove(upstream);
        if (left.isEmpty()) {
            end(null);
            return;
        }
        left.stream()
                .filter(each -> !silentSince.containsKey(each))
                .findFirst()
                .ifPresent(next -> {
                    silentSince.put(next, outside.millis());
                    ask(next, false, true);
                });
    }

    private void end(@Nullable Sections answer) {
        begun.forEach(ResolverIo.Begun::end);
        silentSince.forEach((upstream, since) -> {
            if (outside.millis() - since >= NEXT_MILLIS) {
                upstream.failed();
                probe(upstream);
            }
        });
        done.accept(answer);
    }

    /**
     * Sends a loop-detection query to a server that timed out. A query that loops back to this node waits for its own answer, so a forwarding loop looks like a timeout.
     */
    private void probe(Upstream upstream) {
        var name = upstream.probe(asked.question().name());
        if (name != null) {
            var query =
                    DnsQuery.write(
                            (int) outside.random(),
                            new Asked(new Question(name, DnsType.HINFO), false, false),
                            false);
            outside.after(END_MILLIS, outside.ask(upstream.address(), false, query, _ -> {})::end);
        }
    }
}
