// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.server.DnsServer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The lifecycle state of a node's DNS server. */
public sealed interface DnsServerState {
  /** The DNS server is disabled or has no address to listen on. */
  record Off() implements DnsServerState {}

  /** The DNS server is enabled but has not started yet. */
  record Starting() implements DnsServerState {}

  /**
   * The DNS server is running and serves the given cluster domain.
   *
   * @param podCheck sends queries as a pod would, and returns the reason why they are not answered,
   *     or null; it blocks for up to a few seconds
   */
  record Running(
      DnsServer server,
      DomainName domain,
      DnsServer.Status condition,
      Supplier<@Nullable String> podCheck)
      implements DnsServerState {}
}
