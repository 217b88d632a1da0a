// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuery.Request;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.resolve.UpstreamServers.Upstream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Resolves one question through the upstream DNS servers. When a server fails or is slow, the next
 * one is queried, and the first answer from any of them is used.
 */
final class UpstreamDnsLookup {
    static final long RETRY_MILLIS = 700;

    /**
     * The overall timeout of an upstream lookup. It is shorter than the five seconds that pod
     * resolvers wait.
     */
    static final long TIMEOUT_MILLIS = 3_000;

    private final Request request;
    private final List<Upstream> remaining;
    private final ResolverIo io;
    private final Consumer<@Nullable DnsSections> done;
    private final List<ResolverIo.Cancellable> operations = new ArrayList<>();
    private final Map<Upstream, Long> waitingSince = new HashMap<>();
    private int attempt;

    /**
     * Prepares a lookup without starting it.
     *
     * @param done receives the answer, or null if no server provided one
     */
    UpstreamDnsLookup(
            Request request,
            List<Upstream> upstreams,
            ResolverIo io,
            Consumer<@Nullable DnsSections> done) {
        this.request = request;
        this.remaining = new ArrayList<>(upstreams);
        this.io = io;
        this.done = done;
    }

    void start() {
        operations.add(io.schedule(TIMEOUT_MILLIS, () -> finish(null)));
        queryNext();
    }

    private void queryNext() {
        operations.add(io.schedule(RETRY_MILLIS, this::queryNext));
        var upstream = remaining.get(attempt++ % remaining.size());
        waitingSince.putIfAbsent(upstream, io.millis());
        sendQuery(upstream, false, true);
    }

    private void sendQuery(Upstream upstream, boolean tcp, boolean edns) {
        int id = (int) io.random() & 0xffff;
        var responded = new AtomicBoolean();
        operations.add(
                io.sendQuery(
                        upstream.address(),
                        tcp,
                        DnsQuery.write(id, request, edns),
                        bytes -> {
                            var response = bytes == null ? null : DnsResponse.parse(bytes);
                            if ((bytes == null || (response != null && matches(response, id)))
                                    && !responded.getAndSet(true)) {
                                onResponse(upstream, response, tcp, edns);
                            }
                        }));
    }

    /**
     * Returns whether a response matches the query (RFC 5452, section 9.1). A response that does
     * not match may be spoofed, so it is ignored while waiting for the real one.
     */
    private boolean matches(DnsResponse response, int id) {
        return response.id() == id
                && (response.question() == null
                        ? !isAnswer(response.sections().rcode())
                        : request.question().equals(response.question()));
    }

    private static boolean isAnswer(Rcode rcode) {
        return rcode == Rcode.NOERROR || rcode == Rcode.NXDOMAIN;
    }

    private void onResponse(
            Upstream upstream, @Nullable DnsResponse response, boolean tcp, boolean edns) {
        waitingSince.remove(upstream);
        if (response == null || response.sections().rcode() == Rcode.REFUSED) {
            upstream.failed();
            giveUp(upstream);
            return;
        }
        upstream.answered();
        var rcode = response.sections().rcode();
        if (response.truncated() && !tcp) {
            sendQuery(upstream, true, edns);
        } else if (rcode == Rcode.FORMERR && edns) {
            sendQuery(upstream, tcp, false);
        } else if (isAnswer(rcode) && !response.truncated()) {
            finish(response.sections());
        } else {
            giveUp(upstream);
        }
    }

    private void giveUp(Upstream upstream) {
        remaining.remove(upstream);
        if (remaining.isEmpty()) {
            finish(null);
            return;
        }
        remaining.stream()
                .filter(each -> !waitingSince.containsKey(each))
                .findFirst()
                .ifPresent(next -> {
                    waitingSince.put(next, io.millis());
                    sendQuery(next, false, true);
                });
    }

    private void finish(@Nullable DnsSections answer) {
        operations.forEach(ResolverIo.Cancellable::cancel);
        waitingSince.forEach((upstream, since) -> {
            if (io.millis() - since >= RETRY_MILLIS) {
                upstream.failed();
                probeForLoop(upstream);
            }
        });
        done.accept(answer);
    }

    /**
     * Checks whether an upstream server that timed out forwards queries back to this node, by
     * sending it a query for a unique random name. Such a loop appears as a timeout, because the
     * returning query is merged with the original lookup and waits for it.
     */
    private void probeForLoop(Upstream upstream) {
        var name = upstream.loopProbe(request.question().name());
        if (name != null) {
            var query =
                    DnsQuery.write(
                            (int) io.random(),
                            new Request(new DnsQuestion(name, DnsType.HINFO), false, false),
                            false);
            io.schedule(
                    TIMEOUT_MILLIS,
                    io.sendQuery(upstream.address(), false, query, _ -> {})::cancel);
        }
    }
}
