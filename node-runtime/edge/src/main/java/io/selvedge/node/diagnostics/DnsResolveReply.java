// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.dns.resolve.DnsResponseSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer of a node's DNS server for one name, from {@code selvedge resolve}.
 *
 * @param from the node that resolved the name
 * @param name the name that was answered, after the search path was applied
 * @param rcode the response code, such as NOERROR or NXDOMAIN
 * @param rule the rule that produced the answer
 * @param more the number of records or endpoints that are not listed
 * @param podError the reason why the node's pods do not reach the DNS server, or null if they do
 */
public record DnsResolveReply(
    String from,
    String name,
    String type,
    String rcode,
    DnsResponseSource origin,
    String rule,
    List<Answer> records,
    List<EndpointSelectionVerdict> endpoints,
    int more,
    List<String> notes,
    @Nullable String podError) {
  /** A resource record of the answer section. */
  public record Answer(String name, String type, String value, long ttl) {}
}
