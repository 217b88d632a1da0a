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
 * One question to upstreams. The next is asked when one fails or is slow, and the first answer of
 * any counts.
 */
final class Exchange {
    static final long NEXT_MILLIS = 700;

    /** Less than the resolvers of pods wait, which is five seconds. */
    static final long END_MILLIS = 3_000;

    private final Asked asked;
    private final List<Upstream> left;
    private final ResolverIo outside;
    private final Consumer<@Nullable Sections> done;
    private final List<ResolverIo.Begun> begun = new ArrayList<>();
    private final Map<Upstream, Long> silentSince = new HashMap<>();
    private int turn;

    /**
     * @param done gets null when there is no answer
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

    /** RFC 5452, 9.1; what does not fit may be forged, and the true one is waited for. */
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

    /** A query that has come round waits for itself, so a loop looks like silence. */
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
