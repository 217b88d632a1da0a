// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.plan.PacketFilterResource.FixedRules;
import io.selvedge.ratelimit.FloodLimits;
import io.selvedge.ratelimit.TokenBucketRate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Generates the nftables chains that rate-limit senders that exceed the rate of any well-behaved
 * node; part of {@link NftRules}.
 *
 * <p>Senders are tracked in nftables sets of limited size, and the kernel skips the rest of a rule
 * that tries to add to a full set. If a set that tracks rates is full, additional senders are
 * therefore not limited. If the set that records offenders is full, their packets are still dropped
 * but are not counted per sender.
 */
final class FloodProtectionRules {
  /** The name of the sets in which the kernel counts dropped packets per sender for an hour. */
  static final String EXCEEDED = "flooders";

  private FloodProtectionRules() {}

  /** Adds the chains, and the sets of all rate limits. */
  static void addTo(NftTable.Builder table, FixedRules fixed) {
    addSets(table);
    table.chain(
        "drop_flood",
        "update @" + EXCEEDED + "N { IP saddr counter }",
        "counter name \"flood_dropped\" drop");
    var control = new ArrayList<String>();
    var gossip = rule("gossip", FloodLimits.NFT_GOSSIP);
    control.add("udp dport " + fixed.controlPort() + " " + gossip);
    control.add(
        "udp dport " + fixed.gatewayPort() + " " + rule("reports", FloodLimits.NFT_REPORTS));
    if (fixed.overlay()) {
      control.add(betweenControlAddresses(gossip));
    }
    table.chain("limit_control", control);
    if (fixed.limitsTcpRate()) {
      table.chain("limit_other", otherTrafficRules(fixed));
      addIkeLimits(table);
    }
  }

  private static void addSets(NftTable.Builder table) {
    // A sender's entry expires once the sender has been idle long enough for its token bucket
    // to be full again.
    var timeouts = new LinkedHashMap<String, Integer>();
    timeouts.put("gossip", FloodLimits.NFT_GOSSIP.refillSeconds() + 1);
    timeouts.put("reports", FloodLimits.NFT_REPORTS.refillSeconds() + 1);
    timeouts.put("other_packets", FloodLimits.NFT_OTHER.refillSeconds() + 1);
    for (var limit : TcpRateLimit.values()) {
      timeouts.put(limit.set(), limit.rate.refillSeconds() + 2);
    }
    timeouts.put(TcpRateLimit.EXCEEDED_SET, 3_600);
    for (int family : List.of(4, 6)) {
      var key = NftTable.addressKey(family == 6);
      timeouts.forEach((name, seconds) ->
          table.set(name + family, expiring(key, FloodLimits.MAX_NFT_SENDERS, seconds)));
      table.set(EXCEEDED + family, expiring(key, DroppedTrafficPrefixes.MAX_COUNTED, 3_600));
    }
  }

  private static void addIkeLimits(NftTable.Builder table) {
    int size = FloodLimits.MAX_IKE_SENDERS;
    var limits = List.of(IkeRateLimit.values());
    for (var limit : limits) {
      for (int family : List.of(4, 6)) {
        var key = "type ipv%d_addr . inet_service".formatted(family);
        table
            .set(limit.set() + family, expiring(key, size, limit.rate.refillSeconds() + 1))
            .set(limit.exceededSet() + family, expiring(key, size, IkeRateLimit.THROTTLE_SECONDS));
      }
    }
    table
        .set("ike_delayed", expiring("typeof meta mark", size, IkeRateLimit.WAIT_SECONDS))
        .set("ike_seen", expiring("typeof meta mark", size, IkeRateLimit.REMEMBERED_SECONDS))
        .chain("ike_responses", limits.stream().map(IkeRateLimit::responseRule).toList())
        .chain(IkeRateLimit.DELAY_CHAIN, IkeRateLimit.DELAY_RULES)
        .chain("ike_requests", limits.stream().map(IkeRateLimit::requestRule).toList())
        // Run after the host's firewall, which may depend on the packet mark that this
        // chain overwrites.
        .baseChain(
            "ike",
            "filter hook input priority filter + 200",
            IkeRateLimit.ikeMatch("dport") + " goto ike_requests");
  }

  private static String expiring(String key, int size, int seconds) {
    return "%s; size %d; flags dynamic,timeout; timeout %ds".formatted(key, size, seconds);
  }

  private static List<String> otherTrafficRules(FixedRules fixed) {
    var lines = new ArrayList<String>();
    lines.add("udp dport { %d, %d } return".formatted(fixed.controlPort(), fixed.gatewayPort()));
    lines.add("ct direction reply return");
    for (var node : fixed.rateLimitExempt()) {
      lines.add("ip%s saddr %s return".formatted(node.isV6() ? "6" : "", node));
    }
    var limit = rule("other_packets", FloodLimits.NFT_OTHER);
    lines.add(limit);
    if (fixed.overlay()) {
      lines.add(betweenControlAddresses(limit));
    }
    return lines;
  }

  /** Converts a rule for fabric addresses into a rule for the connectors of other clusters. */
  private static String betweenControlAddresses(String rule) {
    return NftTable.forFamily(
        rule.replace("@fabricN", ClusterSetAdmission.CONTROL_RANGE.toString()), false);
  }

  private static String rule(String set, TokenBucketRate rate) {
    return "IP saddr @fabricN IP daddr @fabricN update @%sN { IP saddr limit rate over %d/second burst %d packets } goto drop_flood"
        .formatted(set, rate.tokens(), rate.burst());
  }
}
