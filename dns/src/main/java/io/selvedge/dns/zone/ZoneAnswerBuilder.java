// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.DnsRankedEndpoint;
import java.util.List;
import java.util.Objects;

/** A DNS question for a local zone, with methods that build each kind of answer to it. */
record ZoneAnswerBuilder(DnsQuestion question, DomainName zone, int ttl) {
  /** The name of the zone's name server relative to the zone. It is the same as in CoreDNS. */
  static final List<String> SERVER = List.of("ns", "dns");

  /**
   * Returns whether records of the type answer the question. An {@code ANY} query gets only A
   * records, because one record set is sufficient (RFC 8482).
   */
  boolean wants(int type) {
    return question.type() == type || (question.type() == DnsType.ANY && type == DnsType.A);
  }

  /** Returns the same question, whose answers have at most the given TTL in seconds. */
  ZoneAnswerBuilder withMaxTtl(int seconds) {
    return new ZoneAnswerBuilder(question, zone, Math.min(ttl, seconds));
  }

  DnsZoneAnswer nxDomain(String why) {
    return negative(Rcode.NXDOMAIN, why);
  }

  /** Returns a NODATA answer: the name exists but has no record of the requested type. */
  DnsZoneAnswer noData(String rule) {
    return negative(
        Rcode.NOERROR,
        "%s; there is no record of type %s".formatted(rule, DnsType.name(question.type())));
  }

  private DnsZoneAnswer negative(Rcode rcode, String rule) {
    return new DnsZoneAnswer(
        new DnsResponseSections(rcode, List.of(), List.of(soa()), List.of()),
        0,
        rule,
        List.of(),
        null);
  }

  /** Returns an answer with the records that match the requested type, or NODATA if none match. */
  DnsZoneAnswer records(String rule, List<ResourceRecord> all, List<ResourceRecord> additional) {
    var matching = all.stream().filter(each -> wants(each.type())).distinct().toList();
    return matching.isEmpty()
        ? noData(rule)
        : new DnsZoneAnswer(
            new DnsResponseSections(
                Rcode.NOERROR, matching, List.of(), additional.stream().distinct().toList()),
            0,
            rule,
            List.of(),
            null);
  }

  DnsZoneAnswer addresses(String rule, List<IpAddress> addresses) {
    return records(rule, addressesOf(question.name(), addresses), List.of());
  }

  List<ResourceRecord> addressesOf(DomainName name, List<IpAddress> addresses) {
    return addresses.stream().map(each -> ResourceRecord.address(name, ttl, each)).toList();
  }

  /**
   * Returns the addresses of the published endpoints in the given order. The best-ranked addresses
   * are rotated between responses.
   */
  DnsZoneAnswer endpoints(String rule, List<DnsRankedEndpoint> all) {
    var published = all.stream().filter(DnsRankedEndpoint::isPublished).toList();
    if (published.isEmpty()) {
      return nxDomain(rule + ", but there are none").withEndpoints(all);
    }
    var matching =
        published.stream()
            .filter(each -> wants(each.candidate().address().isV6() ? DnsType.AAAA : DnsType.A))
            .toList();
    var best =
        matching.stream()
            .filter(each -> DnsRankedEndpoint.ORDER.compare(each, matching.getFirst()) == 0)
            .map(each -> each.candidate().address());
    var answer =
        addresses(rule, matching.stream().map(each -> each.candidate().address()).toList());
    return new DnsZoneAnswer(
        answer.sections(), (int) best.distinct().count(), answer.rule(), all, null);
  }

  /** Returns the answer for the zone apex, which has the SOA and NS records. */
  DnsZoneAnswer apex() {
    var server = ResourceRecord.withTarget(zone, DnsType.NS, ttl, inZone(SERVER));
    return records("the name is the zone apex", List.of(soa(), server), List.of());
  }

  private ResourceRecord soa() {
    return ResourceRecord.soa(zone, ttl, inZone(SERVER), inZone(List.of("hostmaster")));
  }

  private DomainName inZone(List<String> labels) {
    return Objects.requireNonNull(zone.prepend(labels));
  }
}
