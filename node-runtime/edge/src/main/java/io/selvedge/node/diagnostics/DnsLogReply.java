// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.dns.resolve.DnsResponseSource;
import io.selvedge.model.IpAddress;
import java.util.List;

/** The latest queries that a node's DNS server has answered. */
public record DnsLogReply(List<Entry> queries) {
  /**
   * One response of a node's DNS server, which is one line of {@code selvedge dns-log}.
   *
   * @param number increases by one for each response, so that gaps are visible
   * @param protocol UDP or TCP
   * @param name the queried name; empty if it could not be parsed
   * @param type the record type, such as A or TYPE65; empty if there is no name
   */
  public record Entry(
      long number,
      IpAddress client,
      String protocol,
      String name,
      String type,
      String rcode,
      DnsResponseSource origin) {}
}
