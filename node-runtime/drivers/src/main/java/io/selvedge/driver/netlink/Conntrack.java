// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.netlink;

import java.io.IOException;
import java.util.ArrayList;
import java.util.function.BiPredicate;

/** Deletes connection tracking entries (linux/netfilter/nfnetlink_conntrack.h). */
public final class Conntrack {
  private static final int CT_GET = 1 << 8 | 1;
  private static final int CT_DELETE = 1 << 8 | 2;
  private static final int ORIGINAL = 1;
  private static final int REPLY = 2;
  private static final int ZONE = 18;

  private Conntrack() {}

  /** One direction of a connection. */
  public record Tuple(NetlinkMessage message) {
    private static final int IP = 1;
    private static final int PROTO = 2;
    private static final int PROTO_NUM = 1;
    private static final int SRC_PORT = 2;
    private static final int DST_PORT = 3;

    public byte[] source() {
      return message.get(IP).attributes().getFirst().bytes();
    }

    public byte[] destination() {
      return message.get(IP).attributes().getLast().bytes();
    }

    public int protocol() {
      return message.get(PROTO).get(PROTO_NUM).number();
    }

    public int sourcePort() {
      return message.get(PROTO).get(SRC_PORT).number();
    }

    public int destinationPort() {
      return message.get(PROTO).get(DST_PORT).number();
    }
  }

  /**
   * Deletes the entries that match, and returns their number.
   *
   * @param matches tests the original and the reply tuple of an entry
   */
  public static int delete(Netlink netlink, BiPredicate<Tuple, Tuple> matches) throws IOException {
    var deletions = new ArrayList<NetlinkRequest>();
    netlink.execute(
        new NetlinkRequest().message(CT_GET, NetlinkRequest.DUMP, 0, 0),
        flow -> {
          var original = flow.get(ORIGINAL);
          if (matches.test(new Tuple(original), new Tuple(flow.get(REPLY)))) {
            var deletion =
                new NetlinkRequest()
                    .message(CT_DELETE, NetlinkRequest.ACK, flow.family(), 0)
                    .nested(ORIGINAL, original.bytes());
            var zone = flow.get(ZONE).bytes();
            deletions.add(zone.length == 0 ? deletion : deletion.put(ZONE, zone));
          }
        });
    for (var deletion : deletions) {
      try {
        netlink.execute(deletion, _ -> {});
      } catch (Netlink.RejectedException rejected) {
        if (!rejected.isNotFound()) {
          throw rejected;
        }
      }
    }
    return deletions.size();
  }
}
