// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.netlink.NetlinkMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A change to an nftables table, decoded from a netlink notification (linux/netfilter/nf_tables.h).
 *
 * <p>{@code nft monitor} is not used because it caches all tables of the host in memory, and the
 * version in Debian 12 crashes.
 *
 * @param table the table name, without the family
 * @param quota the name of a depleted quota; empty for other events
 * @param sender the netlink port ID of the process that made the change
 */
record NftEvent(Kind kind, String table, String quota, int sender) {
  /** The netlink attribute that contains the table name in every nftables message type. */
  private static final int TABLE_ATTRIBUTE = 1;

  enum Kind {
    /** A table, chain or rule was added or changed. */
    RULES_CHANGED,
    /** A set or set elements were added. */
    ELEMENTS_ADDED,
    /** A table, chain or rule was deleted. */
    RULES_DELETED,
    /** A set, set elements or a stateful object were deleted. */
    ELEMENTS_DELETED,
    /** The kernel reported that a quota is depleted. */
    QUOTA_DEPLETED
  }

  /**
   * Decodes the events in a netlink datagram. Skips messages of other types, and stops at a
   * truncated message.
   */
  static List<NftEvent> read(ByteBuffer datagram) {
    var events = new ArrayList<NftEvent>();
    for (var message : NetlinkMessage.all(datagram)) {
      var kind = kind(message.type() & 0xff, message.sender());
      if (kind != null) {
        events.add(
            new NftEvent(
                kind,
                message.get(TABLE_ATTRIBUTE).text(),
                kind == Kind.QUOTA_DEPLETED ? message.get(2).text() : "",
                message.sender()));
      }
    }
    return events;
  }

  /** Returns whether a datagram has a message of any type about one of the tables. */
  static boolean mentions(ByteBuffer datagram, Set<String> tables) {
    return NetlinkMessage.all(datagram).stream()
        .anyMatch(message -> tables.contains(message.get(TABLE_ATTRIBUTE).text()));
  }

  /** Returns whether a message has the type NFT_MSG_DELRULE. */
  static boolean isRuleDeletion(NetlinkMessage message) {
    return (message.type() & 0xff) == 8;
  }

  private static @Nullable Kind kind(int type, int sender) {
    return switch (type) {
      case 0, 3, 6 -> Kind.RULES_CHANGED; // NFT_MSG_NEWTABLE, NEWCHAIN, NEWRULE
      case 9, 12 -> Kind.ELEMENTS_ADDED; // NEWSET, NEWSETELEM
      case 2, 5, 8, 26, 27, 28 -> Kind.RULES_DELETED; // DEL and DESTROY of a table, chain or rule
      case 11, 14, 20, 29, 30, 31 ->
          Kind.ELEMENTS_DELETED; // DEL and DESTROY of a set, set elements
      // or an object
      case 18 -> sender == 0 ? Kind.QUOTA_DEPLETED : null; // NEWOBJ
      default -> null;
    };
  }
}
