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
 * Answers queries. Own pods get all names. Strangers get those of {@code global}, and by UDP never
 * more bytes than they have sent, unless a cookie proves their address. Owned by one thread.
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

    /** From the next query on. */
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
     * Takes so many of the query's bytes, whatever they are. Sends at most one response, now or
     * within seconds; the query may be filled anew at once.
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
     * Of a stranger's excess, each second one is sent to TCP: so whose address is forged can still
     * ask.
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

    /** An alias of ours is answered whatever becomes of its target. */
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
     * Answers the first of some questions that is not ours or has a name, else the last, as for an
     * own pod; tells of it now or within seconds.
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
                                                ? "it is in none of this node's zones, and forwarded"
                                                : ours.rule(),
                                        List.of(),
                                        states));
                    });
        }
    }
}
