// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.Sections;
import io.selvedge.plan.service.DnsEndpoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a zone says to a question, and why.
 *
 * @param alike so many of the first answers are equally good
 * @param rule a sentence for people
 * @param endpoints that were looked at, also those that are left out
 * @param alias the name at which the answer goes on; null where it is whole
 */
public record ZoneAnswer(
        Sections sections,
        int alike,
        String rule,
        List<DnsEndpoint> endpoints,
        @Nullable DomainName alias) {
    ZoneAnswer of(List<DnsEndpoint> lookedAt) {
        return new ZoneAnswer(sections, alike, rule, lookedAt, alias);
    }
}
