// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DnsType;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.EncodedDnsAnswer;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import java.util.List;

/**
 * The query with which a node checks that its pods reach its DNS server, and the answer that only
 * that server gives. These queries are neither counted nor logged.
 */
public final class DnsProbeMessage {
  static final DnsQuestion QUESTION =
      new DnsQuestion(DomainName.parse("probe.selvedge.invalid"), DnsType.TXT);

  private static final List<ResourceRecord> RECORDS =
      List.of(ResourceRecord.text(QUESTION.name(), 0, "selvedge"));

  static final EncodedDnsAnswer ANSWER =
      new EncodedDnsAnswer(
          QUESTION.name(),
          new DnsResponseSections(Rcode.NOERROR, RECORDS, List.of(), List.of()),
          0);

  private DnsProbeMessage() {}

  public static byte[] query() {
    return DnsQuery.write(0, new DnsQuery.QuestionWithFlags(QUESTION, false, false), false);
  }

  /** Returns whether a response to {@link #query} comes from a Selvedge DNS server. */
  public static boolean isAnswer(byte[] bytes) {
    var response = DnsResponse.parse(bytes);
    return response != null && response.sections().answers().equals(RECORDS);
  }
}
