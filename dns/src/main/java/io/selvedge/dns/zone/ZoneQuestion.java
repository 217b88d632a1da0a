// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.dns.message.Sections;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsEndpoint;
import java.util.List;
import java.util.Objects;

/** One question to a zone, and the forms that its answer may have. */
record ZoneQuestion(Question question, DomainName zone, int ttl) {
    /** The name of a zone's server within it, as CoreDNS has it. */
    static final List<String> SERVER = List.of("ns", "dns");

    /** For {@code ANY}, one set of records is enough (RFC 8482). */
    boolean wants(int type) {
        return question.type() == type || (question.type() == DnsType.ANY && type == DnsType.A);
    }

    ZoneAnswer absent(String why) {
        return negative(Rcode.NXDOMAIN, why);
    }

    /** The name is there, with no record of this type. */
    ZoneAnswer empty(String rule) {
        return negative(
                Rcode.NOERROR,
                "%s; there is no record of the type %s"
                        .formatted(rule, DnsType.name(question.type())));
    }

    private ZoneAnswer negative(Rcode rcode, String rule) {
        return new ZoneAnswer(
                new Sections(rcode, List.of(), List.of(start()), List.of()),
                0,
                rule,
                List.of(),
                null);
    }

    /** Those of these records that are wanted. */
    ZoneAnswer records(String rule, List<ResourceRecord> all, List<ResourceRecord> additional) {
        var wanted = all.stream().filter(each -> wants(each.type())).distinct().toList();
        return wanted.isEmpty()
                ? empty(rule)
                : new ZoneAnswer(
                        new Sections(
                                Rcode.NOERROR,
                                wanted,
                                List.of(),
                                additional.stream().distinct().toList()),
                        0,
                        rule,
                        List.of(),
                        null);
    }

    ZoneAnswer addresses(String rule, List<IpAddress> addresses) {
        return records(rule, addressesOf(question.name(), addresses), List.of());
    }

    List<ResourceRecord> addressesOf(DomainName name, List<IpAddress> addresses) {
        return addresses.stream().map(each -> ResourceRecord.address(name, ttl, each)).toList();
    }

    /** Of those that have a name, in their order; the best ones take turns. */
    ZoneAnswer endpoints(String rule, List<DnsEndpoint> all) {
        var named = all.stream().filter(DnsEndpoint::isNamed).toList();
        if (named.isEmpty()) {
            return absent(rule + ", and there is none").of(all);
        }
        var wanted =
                named.stream()
                        .filter(each ->
                                wants(each.candidate().address().isV6() ? DnsType.AAAA : DnsType.A))
                        .toList();
        var best =
                wanted.stream()
                        .filter(each -> DnsEndpoint.ORDER.compare(each, wanted.getFirst()) == 0)
                        .map(each -> each.candidate().address());
        var answer =
                addresses(rule, wanted.stream().map(each -> each.candidate().address()).toList());
        return new ZoneAnswer(
                answer.sections(), (int) best.distinct().count(), answer.rule(), all, null);
    }

    /** At the zone's own name. */
    ZoneAnswer apex() {
        var server = ResourceRecord.naming(zone, DnsType.NS, ttl, below(SERVER));
        return records("the zone itself", List.of(start(), server), List.of());
    }

    private ResourceRecord start() {
        return ResourceRecord.start(zone, ttl, below(SERVER), below(List.of("hostmaster")));
    }

    private DomainName below(List<String> labels) {
        return Objects.requireNonNull(zone.below(labels));
    }
}
