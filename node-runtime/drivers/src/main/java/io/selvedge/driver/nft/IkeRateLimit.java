// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.plan.IkeWorkerDaemon;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucketRate;
import java.util.List;
import java.util.Locale;

/**
 * The rate limits for IKE exchanges on a cloud node, per remote address and port. Nodes that share
 * a NAT are thus limited separately.
 *
 * <p>The limits count this node's responses instead of incoming requests. An attacker can spoof
 * requests from a peer's address, but only a peer with a valid key gets a counted response. A
 * request above the limit is only delayed: it is dropped at first, and a later retransmission is
 * accepted. Offsets in the rules are in bits from the start of the UDP header (RFC 7296, 3.1; RFC
 * 3948, 2.2).
 */
enum IkeRateLimit {
  /**
   * The rate limit for IKE_AUTH exchanges, which establish tunnels. It protects the cloud node,
   * which spends 100 ms or more updating routes, records and reports each time a tunnel goes up and
   * down.
   */
  AUTH(35, FloodLimits.IKE_AUTH),

  /** The limit for CREATE_CHILD_SA exchanges, which create and rekey SAs. */
  CHILD(36, FloodLimits.IKE_CHILD),

  INFORMATIONAL(37, FloodLimits.IKE_INFORMATIONAL),

  /** The limit for IKE_INTERMEDIATE exchanges, which add ML-KEM before IKE_AUTH (RFC 9370). */
  INTERMEDIATE(43, FloodLimits.IKE_KEY_EXCHANGE),

  /** The limit for IKE_FOLLOWUP_KE exchanges, which add ML-KEM to a rekey. */
  FOLLOWUP(44, FloodLimits.IKE_KEY_EXCHANGE);

  /**
   * The time in seconds for which a throttled IKE request and its retransmissions are dropped. The
   * value lets the second retransmission through: Selvedge's IKE daemons retransmit after 1 s and
   * 2.4 s, and a node abandons the attempt after about 5 s.
   */
  static final int WAIT_SECONDS = 2;

  static final int REMEMBERED_SECONDS = 30;

  /** The time in seconds for which a peer's IKE requests are delayed after it exceeds a limit. */
  static final int THROTTLE_SECONDS = 8;

  static final String DELAY_CHAIN = "ike_delay";

  /**
   * The nftables rules that delay an IKE request by dropping it and its early retransmissions. A
   * request is identified by four bytes of its encrypted payload, which are the same in each
   * retransmission. These bytes are first copied to the packet mark, because every nft(8) version
   * supports sets of marks, but not sets of raw payload bytes.
   */
  static final List<String> DELAY_RULES =
      List.of(
          "meta mark set @th,448,32",
          "meta mark != @ike_seen add @ike_seen { meta mark } add @ike_delayed { meta mark }",
          "meta mark @ike_delayed counter name \"ike_dropped\" drop",
          "meta mark set 0");

  /**
   * The UDP length in bytes above which an IKE_AUTH response is treated as a successful
   * authentication. A rejection of an unauthorized peer is shorter, because it contains no
   * signature.
   */
  private static final int MAX_REJECTION_LENGTH = 128;

  private static final int RESPONSE_FLAG = 0x20;

  final int exchange;

  @SuppressWarnings("ImmutableEnumChecker") // a record of numbers
  final TokenBucketRate rate;

  IkeRateLimit(int exchange, TokenBucketRate rate) {
    this.exchange = exchange;
    this.rate = rate;
  }

  /** Returns the name, without the IP family, of the sets that track the rate per sender. */
  String set() {
    return "ike_" + name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the name, without the address family suffix, of the nftables set of senders that have
   * exceeded this limit.
   */
  String exceededSet() {
    return "ike_limited_" + name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns an nftables match for IKE packets, but not ESP packets, on the ports of the IKE
   * daemons.
   *
   * @param side either {@code sport} or {@code dport}
   */
  static String ikeMatch(String side) {
    return "meta l4proto udp @th,64,32 0 udp %s { 4500, %s }"
        .formatted(side, IkeWorkerDaemon.PORTS);
  }

  /**
   * Returns the rule that counts IKE responses against this limit, as a template for {@link
   * NftTable#forFamily}.
   */
  String responseRule() {
    return "%s%s update @%sN { IP daddr . udp dport limit rate over %d/minute burst %d packets } update @%sN { IP daddr . udp dport }"
        .formatted(
            header(RESPONSE_FLAG),
            this == AUTH ? " udp length > " + MAX_REJECTION_LENGTH : "",
            set(),
            60 * rate.tokens() / rate.seconds(),
            rate.burst(),
            exceededSet());
  }

  /**
   * Returns the rule that delays IKE requests from senders above this limit, as a template for
   * {@link NftTable#forFamily}.
   */
  String requestRule() {
    return "%s IP saddr . udp sport @%sN goto %s".formatted(header(0), exceededSet(), DELAY_CHAIN);
  }

  private String header(int flags) {
    return "@th,240,16 & 0xff%02x == 0x%02x%02x".formatted(RESPONSE_FLAG, exchange, flags);
  }
}
