// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;

/**
 * A batch of netlink messages (linux/netfilter/nf_tables.h) that {@link Nftables#commit} applies
 * atomically. Unlike nft(8), it does not read the host's chains and sets before each change. The
 * whole batch fails if an object to add exists, or an object to delete is missing.
 */
public final class NftTransaction {
  public static final int ACCEPT = 1;
  public static final int JUMP = -3;
  public static final int GOTO = -4;

  static final int SUBSYSTEM = 10;

  private static final int BATCH_BEGIN = 0x10;
  private static final int BATCH_END = 0x11;
  private static final int DELETE_TABLE = 2;
  private static final int NEW_CHAIN = 3;
  private static final int DELETE_CHAIN = 5;
  private static final int NEW_RULE = 6;
  private static final int DELETE_RULE = 8;
  private static final int NEW_SET = 9;
  private static final int DELETE_SET = 11;
  private static final int NEW_ELEMENTS = 12;
  private static final int DELETE_ELEMENTS = 14;
  private static final int FORWARD_HOOK = 2;
  private static final int INTERVAL_SET = 4;

  /** NLM_F_CREATE and NLM_F_APPEND. */
  private static final int APPEND = 0xc00;

  /** The number of elements that always fits into the 64 KiB of one netlink attribute. */
  private static final int MAX_ELEMENTS_PER_MESSAGE = 200;

  private final NetlinkRequest request = new NetlinkRequest().message(BATCH_BEGIN, 0, 0, SUBSYSTEM);
  private int operations;

  public void deleteTable(NftTableName table) {
    message(table, DELETE_TABLE, 0);
  }

  public void addChain(NftTableName table, String chain) {
    message(table, NEW_CHAIN, NetlinkRequest.CREATE).text(3, chain);
  }

  /** Adds a base chain of type filter to the forward hook. */
  public void addForwardChain(NftTableName table, String chain, int priority) {
    addChain(table, chain);
    request.begin(4).number(1, FORWARD_HOOK).number(2, priority).end().text(7, "filter");
  }

  /** Makes a base chain accept the packets that no rule decides. */
  public void resetPolicy(NftTableName table, String chain) {
    message(table, NEW_CHAIN, 0).text(3, chain).number(5, ACCEPT);
  }

  public void flushChain(NftTableName table, String chain) {
    message(table, DELETE_RULE, 0).text(2, chain);
  }

  public void deleteChain(NftTableName table, String chain) {
    message(table, DELETE_CHAIN, 0).text(3, chain);
  }

  public void appendRule(NftTableName table, String chain, Bytes expressions, String comment) {
    var userData = "\0%c%s\0".formatted(comment.length() + 1, comment);
    message(table, NEW_RULE, APPEND)
        .text(2, chain)
        .nested(4, expressions.toArray())
        .put(7, userData.getBytes(StandardCharsets.US_ASCII));
  }

  /**
   * Adds a set.
   *
   * @param keyType the type number that nft(8) needs to list the set
   */
  public void addSet(NftTableName table, String set, int keyType, int keyBytes, boolean intervals) {
    message(table, NEW_SET, NetlinkRequest.CREATE)
        .text(2, set)
        .number(3, intervals ? INTERVAL_SET : 0)
        .number(4, keyType)
        .number(5, keyBytes)
        .number(10, operations);
  }

  public void deleteSet(NftTableName table, String set) {
    message(table, DELETE_SET, 0).text(2, set);
  }

  public void addElements(NftTableName table, String set, Collection<NftElement> elements) {
    writeElements(table, set, NEW_ELEMENTS, NetlinkRequest.CREATE, elements);
  }

  public void deleteElements(NftTableName table, String set, Collection<NftElement> elements) {
    writeElements(table, set, DELETE_ELEMENTS, 0, elements);
  }

  /**
   * Deletes elements that may have expired. They are added first, because the kernel can ignore a
   * missing element only since Linux 6.3 (NFT_MSG_DESTROYSETELEM).
   */
  public void deleteElementsIfPresent(
      NftTableName table, String set, Collection<NftElement> elements) {
    writeElements(table, set, NEW_ELEMENTS, 0, elements);
    deleteElements(table, set, elements);
  }

  /** Deletes all elements of a set. */
  public void flushSet(NftTableName table, String set) {
    message(table, DELETE_ELEMENTS, 0).text(2, set);
  }

  /**
   * Encodes a verdict.
   *
   * @param chain the target of the verdict, or empty for {@link #ACCEPT}
   */
  public static void writeVerdict(NetlinkRequest request, int verdict, String chain) {
    request.begin(2).number(1, verdict);
    if (!chain.isEmpty()) {
      request.text(2, chain);
    }
    request.end();
  }

  int operations() {
    return operations;
  }

  NetlinkRequest end() {
    return request.acknowledged().message(BATCH_END, 0, 0, SUBSYSTEM);
  }

  private void writeElements(
      NftTableName table, String set, int type, int flags, Collection<NftElement> elements) {
    var all = new ArrayList<>(elements);
    if (all.stream().anyMatch(NftElement::hasEnd)) {
      // The kernel accepts an interval without an end only as the last element.
      all.sort(NftElement::compareKeys);
    }
    for (int at = 0; at < all.size(); at += MAX_ELEMENTS_PER_MESSAGE) {
      table.message(request, type, flags).text(2, set).begin(3);
      all.subList(at, Math.min(all.size(), at + MAX_ELEMENTS_PER_MESSAGE))
          .forEach(element -> element.write(request, type == NEW_ELEMENTS));
      request.end();
    }
    operations += all.size();
  }

  private NetlinkRequest message(NftTableName table, int type, int flags) {
    operations++;
    return table.message(request, type, flags);
  }
}
