// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The response code and record sections of a DNS response, independent of any particular query. */
public record DnsResponseSections(
    Rcode rcode,
    List<ResourceRecord> answers,
    List<ResourceRecord> authority,
    List<ResourceRecord> additional) {
  public DnsResponseSections {
    answers = List.copyOf(answers);
    authority = List.copyOf(authority);
    additional = List.copyOf(additional);
  }

  public static DnsResponseSections empty(Rcode rcode) {
    return new DnsResponseSections(rcode, List.of(), List.of(), List.of());
  }

  /**
   * Returns a copy with the CNAME records that led to these answers prepended to the answer
   * section.
   */
  public DnsResponseSections withAliases(List<ResourceRecord> aliases) {
    return new DnsResponseSections(
        rcode, Stream.concat(aliases.stream(), answers.stream()).toList(), authority, additional);
  }

  public DnsResponseSections map(UnaryOperator<ResourceRecord> change) {
    return new DnsResponseSections(
        rcode,
        answers.stream().map(change).toList(),
        authority.stream().map(change).toList(),
        additional.stream().map(change).toList());
  }

  public List<ResourceRecord> all() {
    return Stream.of(answers, authority, additional).flatMap(List::stream).toList();
  }
}
