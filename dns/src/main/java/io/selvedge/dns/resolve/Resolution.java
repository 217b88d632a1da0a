// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.Question;
import io.selvedge.dns.message.Sections;
import io.selvedge.plan.service.DnsEndpoint;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/**
 * An answer with its reasons, for people.
 *
 * @param question the one that was answered, of those that a pod would try
 * @param endpoints that were looked at, also those that are left out
 * @param upstreams those for its name or its alias; none where the answer is all ours
 */
public record Resolution(
        Question question,
        Sections sections,
        Origin origin,
        String rule,
        List<DnsEndpoint> endpoints,
        Map<InetSocketAddress, Upstreams.State> upstreams) {}
