// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.Cidr;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts selected packets when they enter the host's netfilter hooks and when they leave them,
 * which shows whether a firewall drops the packets. Counting is much cheaper than a trace, and it
 * also detects drops by iptables-legacy. The counters are in a temporary table that {@link #close}
 * deletes.
 */
public final class NftHookCounters implements AutoCloseable {

  private static final NftTableName TABLE = NftTableName.FIREWALL_CHECK;

  private final Nftables nftables;

  private final List<PacketSelector> selectors;

  /**
   * A class of packets to count.
   *
   * @param protocol the name of the transport protocol, in nft(8) syntax
   * @param port the destination port, or 0 for the replies to pings
   * @param discard whether to drop the packets after the last hook, so that they are never sent
   */
  public record PacketSelector(Cidr from, Cidr to, String protocol, int port, boolean discard) {

    private String match(String prefix) {
      return "%1$s%2$s saddr %3$s %1$s%2$s daddr %4$s meta l4proto %5$s"
          .formatted(prefix, from.isV6() ? "ip6" : "ip", from, to, protocol);
    }

    /** Returns whether the packets are replies to pings, which must have been masqueraded. */
    public boolean isPingReply() {
      return port == 0;
    }

    @Override
    public String toString() {
      return "%s packets from %s to %s".formatted(protocol, from, to)
          + (port == 0 ? "" : " port " + port);
    }

    String unchanged() {
      return match("") + (port == 0 ? "" : " th dport " + port);
    }

    private String translated() {
      return "ct direction original ct status snat,dnat " + match("ct original ");
    }
  }

  /**
   * The number of packets of one selector at each checkpoint.
   *
   * @param entered the packets that arrived at this host or that this host created
   * @param forwarded the packets that the kernel routed to another device
   * @param unchanged the packets that passed the last hook with the selector's addresses
   * @param translated the packets that passed the last hook after NAT
   */
  public record CheckpointCounts(long entered, long forwarded, long unchanged, long translated) {}

  private NftHookCounters(Nftables nftables, List<PacketSelector> selectors) {
    this.nftables = nftables;

    this.selectors = List.copyOf(selectors);
  }

  /** Starts counting. Replaces the table if a killed process has left it on the host. */
  public static NftHookCounters open(CommandRunner commands, List<PacketSelector> selectors)
      throws IOException {
    var table = NftTable.builder(TABLE);
    var entered = new ArrayList<String>();
    var forwarded = new ArrayList<String>();
    var left = new ArrayList<String>();
    var discarded = new ArrayList<String>();

    for (int i = 0; i < selectors.size(); i++) {
      var each = selectors.get(i);
      entered.add(count(table, each.unchanged(), "entered" + i));
      forwarded.add(count(table, each.unchanged(), "forwarded" + i));
      left.add(count(table, each.unchanged(), "unchanged" + i));
      left.add(count(table, each.translated(), "translated" + i));
      if (each.discard()) {
        discarded.addAll(List.of(each.unchanged() + " drop", each.translated() + " drop"));
      } else if (each.isPingReply()) {
        discarded.add(
            new PacketSelector(each.to(), each.from(), each.protocol(), 0, true).unchanged()
                + " drop");
      }
    }
    left.addAll(discarded);
    // The last chains run after those of NftPacketTracer, so that a trace shows discarded
    // packets as sent.
    table
        .baseChain("prerouting", "filter hook prerouting priority -400", entered)
        .baseChain("output", "filter hook output priority -400", entered)
        .baseChain("forward", "filter hook forward priority -400", forwarded)
        .baseChain("postrouting", "filter hook postrouting priority 410", left)
        .baseChain("input", "filter hook input priority 410", left);
    var nftables = new Nftables(commands);
    try {
      nftables.replace(table.build());
    } catch (IOException failed) {
      nftables.close();
      throw failed;
    }
    return new NftHookCounters(nftables, selectors);
  }

  private static String count(NftTable.Builder table, String match, String counter) {
    table.counter(counter);
    return match + " counter name \"" + counter + "\"";
  }

  /** Returns the counts so far, by selector. */
  public Map<PacketSelector, CheckpointCounts> read() throws IOException {
    var packets = new HashMap<String, Long>();
    nftables.counters(TABLE).forEach((name, counter) -> packets.put(name, counter.packets()));
    if (packets.isEmpty() && !selectors.isEmpty()) {
      throw new IOException("another program has deleted the nftables table " + TABLE.fullName());
    }
    var counts = new LinkedHashMap<PacketSelector, CheckpointCounts>();
    for (int i = 0; i < selectors.size(); i++) {
      counts.put(
          selectors.get(i),
          new CheckpointCounts(
              packets.getOrDefault("entered" + i, 0L),
              packets.getOrDefault("forwarded" + i, 0L),
              packets.getOrDefault("unchanged" + i, 0L),
              packets.getOrDefault("translated" + i, 0L)));
    }
    return counts;
  }

  @Override
  public void close() throws IOException {
    try (nftables) {
      nftables.delete(TABLE);
    }
  }
}
