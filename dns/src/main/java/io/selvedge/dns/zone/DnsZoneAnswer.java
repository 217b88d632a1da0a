// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.dns.message.DomainName;
import io.selvedge.plan.service.DnsRankedEndpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer of a local DNS zone to a question, with an explanation.
 *
 * @param rotatable the number of leading answers that are equally preferred and may be rotated
 * @param rule an explanation of the answer for the operator
 * @param endpoints the Service endpoints that were considered, including those omitted from the
 *     answer
 * @param alias the CNAME target that still has to be resolved; null if the answer is complete
 */
public record DnsZoneAnswer(
    DnsResponseSections sections,
    int rotatable,
    String rule,
    List<DnsRankedEndpoint> endpoints,
    @Nullable DomainName alias) {
  DnsZoneAnswer withEndpoints(List<DnsRankedEndpoint> considered) {
    return new DnsZoneAnswer(sections, rotatable, rule, considered, alias);
  }
}
