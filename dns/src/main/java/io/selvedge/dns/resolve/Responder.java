// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuery.Asked;
import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResponseWriter;
import io.selvedge.dns.message.ResponseWriter.Stance;
import io.selvedge.dns.message.WireAnswer;
import io.selvedge.dns.zone.ZoneAnswer;
import io.selvedge.dns.zone.ZoneSettings;
import io.selvedge.dns.zone.Zones;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ServiceFacts;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers DNS queries. Local pods can resolve any name, while external clients can resolve only names in the {@code global} zone. To prevent amplification attacks, a UDP response to an external client is never larger than the query, unless a DNS cookie verifies the client's address. Not thread-safe.
 */
public final class Responder {
    private static final WireAnswer REFUSAL = WireAnswer.empty(Rcode.REFUSED);
    private static final IpAddress HOST = IpAddress.parse("127.0.0.1");

    private final ResolveSettings settings;
    private final DnsCounts counts;
    private final Upstreams upstreams;
    private final Forwarder forwarder;
    private final Cookies cookies;
    private final ResponseRates rates;
    private final QueryLog log;
    private final AnswerTable table = new AnswerTable();
    private final ResponseWriter writer = new ResponseWriter();
    private Zones zones;

    public Responder(
            ResolveSettings settings, ServiceFacts facts, ResolverIo outside, DnsCounts counts) {
        this.settings = settings;
        this.counts = counts;
        this.upstreams = new Upstreams(settings.forwards(), outside);
        this.forwarder = new Forwarder(settings, upstreams, outside, counts);
        this.cookies = new Cookies(outside);
        this.rates = new ResponseRates(outside);
        this.log = new QueryLog(outside);
        this.zones = new Zones(settings.zones(), facts);
    }

    /**
     * Replaces the data from which the local zones are answered, starting with the next query.
     */
    public void believe(ServiceFacts facts) {
        zones = new Zones(settings.zones(), facts);
        table.clear();
    }

    public Upstreams upstreams() {
        return upstreams;
    }

    public QueryLog log() {
        return log;
    }

    /**
     * Handles the first {@code size} bytes of the query buffer, which may contain arbitrary data. Sends at most one response, either immediately or within a few seconds. The caller may reuse the buffer as soon as this method returns.
     */
    public void respond(DnsQuery query, int size, DnsClient asker) {
        var fault = query.read(size);
        if (fault == null) {
            counts.add(DnsCounts.Shed.MALFORMED);
        } else if (!isWithinRate(query, asker)) {
            counts.add(DnsCounts.Shed.RATE);
        } else if (fault != Rcode.NOERROR) {
            send(query, asker, WireAnswer.empty(fault), Origin.SERVER);
        } else if (!query.isOrdinary()
                || (!asker.client().own()
                        && !query.asked().question().name().isIn(ZoneSettings.GLOBAL))) {
            send(query, asker, REFUSAL, Origin.SERVER);
        } else {
            var known = table.get(query);
            if (known == null) {
                lookUp(query, asker);
            } else {
                send(query, asker, known, Origin.ZONE);
            }
        }
    }

    /**
     * Applies the response rate limit. Every second excess query from an external client gets a truncated response, so that a client whose address is being spoofed can still retry over TCP.
     */
    private boolean isWithinRate(DnsQuery query, DnsClient asker) {
        var client = asker.client();
        int rate = client.own() ? settings.podRate() : settings.strangerRate();
        if (rate == 0
                || asker.isStream()
                || (!client.own() && cookies.proves(query.cookie(), client.address()))) {
            return true;
        }
        int number = rates.count(client);
        if (number > rate && number % 2 == 0 && !client.own()) {
            asker.send(writer.bytes(), writer.truncate(query));
        }
        return number <= rate;
    }

    private void lookUp(DnsQuery query, DnsClient asker) {
        var asked = query.asked();
        var ours = own(asked.question());
        if (ours != null && ours.alias() == null) {
            var answer = new WireAnswer(asked.question().name(), ours.sections(), ours.alike());
            table.put(query, answer);
            send(query, asker, answer, Origin.ZONE);
        } else {
            var kept = query.copy();
            forward(
                    asked,
                    ours,
                    asker.client().address(),
                    (answer, origin) -> send(kept, asker, answer, origin));
        }
    }

    private @Nullable ZoneAnswer own(Question question) {
        var answer = zones.answer(question);
        return answer != null || upstreams.hasOwn(question.name())
                ? answer
                : zones.searched(question.name());
    }

    /**
     * Forwards a question, or the target of a local CNAME, upstream. A local CNAME record is returned even if its target cannot be resolved.
     */
    private void forward(
            Asked asked, @Nullable ZoneAnswer ours, IpAddress client, Forwarder.Listener listener) {
        var target = ours == null ? null : ours.alias();
        if (ours == null || target == null) {
            forwarder.resolve(asked, client, listener);
            return;
        }
        forwarder.resolve(
                new Asked(new Question(target, asked.question().type()), false, false),
                client,
                (answer, _) -> {
                    var whole =
                            answer.rcode() == Rcode.SERVFAIL
                                    ? ours.sections()
                                    : answer.sections(target).after(ours.sections().answers());
                    listener.heard(new WireAnswer(asked.question().name(), whole, 0), Origin.ZONE);
                });
    }

    private void send(DnsQuery query, DnsClient asker, WireAnswer answer, Origin origin) {
        var client = asker.client();
        var cookie = query.cookie();
        int limit =
                asker.isStream()
                        ? ResponseWriter.SIZE_MAX
                        : client.own() || cookies.proves(cookie, client.address())
                                ? query.udpLimit()
                                : query.size();
        var stance =
                origin == Origin.ZONE
                        ? (client.own() ? Stance.OWN : Stance.OWN_ALONE)
                        : (client.own() ? Stance.FORWARDED : Stance.NONE);
        int size =
                writer.write(
                        query,
                        answer,
                        stance,
                        limit,
                        cookie == null ? null : cookies.bake(cookie, client.address()));
        counts.add(origin, answer.rcode());
        log.add(query, asker, answer.rcode(), origin);
        asker.send(writer.bytes(), size);
    }

    /**
     * Resolves a name as for a local pod, and passes the explanation to the callback immediately or within a few seconds. It uses the first of the questions that is forwarded or whose name exists in a local zone, and otherwise the last question.
     */
    public void explain(List<Question> tried, Consumer<Resolution> told) {
        var question = tried.getFirst();
        var ours = own(question);
        if (tried.size() > 1
                && ours != null
                && ours.sections().rcode() == Rcode.NXDOMAIN
                && ours.endpoints().isEmpty()) {
            explain(tried.subList(1, tried.size()), told);
        } else if (ours != null && ours.alias() == null) {
            told.accept(
                    new Resolution(
                            question,
                            ours.sections(),
                            Origin.ZONE,
                            ours.rule(),
                            ours.endpoints(),
                            Map.of()));
        } else {
            forward(
                    new Asked(question, false, false),
                    ours,
                    HOST,
                    (answer, origin) -> {
                        var states = upstreams.states();
                        states.keySet()
                                .retainAll(
                                        upstreams.named(
                                                ours == null
                                                        ? question.name()
                                                        : Objects.requireNonNull(ours.alias())));
                        told.accept(
                                new Resolution(
                                        question,
                                        answer.sections(question.name()),
                                        origin,
                                        ours == null
                                                ? "the name is not in a zone of this node, so the" + " query is forwarded upstream"
                                                : ours.rule(),
                                        List.of(),
                                        states));
                    });
        }
    }
}
