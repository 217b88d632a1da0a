// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.dns.message.DnsQuestion;
import io.selvedge.dns.message.DnsResponseSections;
import io.selvedge.plan.service.DnsRankedEndpoint;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/**
 * A DNS answer with an explanation for the operator.
 *
 * @param question the question that was answered, out of those that a pod would try along its
 *     search path
 * @param endpoints the Service endpoints that were considered, including those omitted from the
 *     answer
 * @param upstreams the state of the upstream servers for the name or its CNAME target; empty if the
 *     answer came entirely from the node's own zones
 */
public record DnsLookupResult(
    DnsQuestion question,
    DnsResponseSections sections,
    DnsResponseSource origin,
    String rule,
    List<DnsRankedEndpoint> endpoints,
    Map<InetSocketAddress, UpstreamServers.State> upstreams) {}
