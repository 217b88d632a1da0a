// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucketRate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The TCP rate limits that a cloud node enforces per fabric address, which cover Akka cluster and
 * API traffic. TCP retransmits dropped segments, so a sender above a limit is only slowed down. It
 * loses no data and is not treated as a flood source.
 */
enum TcpRateLimit {
  /**
   * The rate limit for new TCP connections, each of which costs a TLS handshake. It counts outgoing
   * SYN-ACK packets instead of incoming SYN packets. Failed connection attempts while the JVM is
   * down therefore do not use up a sender's allowance.
   */
  CONNECTIONS(FloodLimits.TCP_CONNECTIONS),
  SEGMENTS(FloodLimits.TCP_SEGMENTS),
  /**
   * The rate limit for TCP bytes per sender. The burst size fits two Akka Artery frames of maximum
   * size.
   */
  OCTETS(FloodLimits.TCP_BYTES);

  /** The name prefix of the nftables sets that count throttled packets per sender for one hour. */
  static final String EXCEEDED_SET = "tcp_limited";

  @SuppressWarnings("ImmutableEnumChecker") // a record of numbers
  final TokenBucketRate rate;

  TcpRateLimit(TokenBucketRate rate) {
    this.rate = rate;
  }

  /** Returns the name, without the IP family, of the sets that track the rate per sender. */
  String set() {
    return EnumNames.lower(this);
  }

  /**
   * Returns the nftables rules for this limit. The rules of {@link #CONNECTIONS} belong in the
   * output hook, and all other rules in the input hook.
   */
  List<String> rules(FixedRules fixed) {
    var rules = new ArrayList<String>();
    for (boolean v6 : List.of(false, true)) {
      var exempt =
          fixed.rateLimitExempt().stream()
              .filter(each -> each.isV6() == v6)
              .map(IpAddress::toString)
              .collect(Collectors.joining(", "));
      if (!exempt.isEmpty()) {
        rules.add(rule(v6 ? "ip6" : "ip", v6 ? 6 : 4, exempt));
      }
    }
    return rules;
  }

  private String rule(String ip, int family, String exempt) {
    var packets = this == CONNECTIONS ? "tcp flags & (syn | ack) == syn | ack" : "meta l4proto tcp";
    var node = ip + (this == CONNECTIONS ? " daddr" : " saddr");
    var format = this == OCTETS ? "%d bytes/second burst %d bytes" : "%d/second burst %d packets";
    var limit = String.format(format, rate.tokens(), rate.burst());
    return String.join(
        " ",
        packets,
        "%s saddr @fabric%d %1$s daddr @fabric%2$d".formatted(ip, family),
        "%s != { %s }".formatted(node, exempt),
        "update @%s%d { %s limit rate over %s }".formatted(set(), family, node, limit),
        "update @%s%d { %s counter } drop".formatted(EXCEEDED_SET, family, node));
  }
}
