// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.plan.IpsecResource.Connection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.zip.CRC32;

/**
 * Adds the settings that kernel ESP (XFRM) needs to a CHILD_SA configuration.
 *
 * <p>The kernel checks a decrypted packet against the single best inbound policy for its addresses,
 * and drops the packet if it arrived through another peer's tunnel. This happens when several
 * connectors can relay the same traffic. Each relaying peer therefore gets its own packet mark,
 * which its SAs set and its policies require. Without relaying peers, no packets are marked. See
 * ADR 5.
 */
final class XfrmChildConfig {
  /**
   * The packet mark bits used for IPsec. They do not overlap the bits used by kube-proxy, Calico
   * and portmap.
   */
  private static final int MARK_MASK = 0x1fff;

  /**
   * A bit that is set in every IPsec mark, so that no mark equals a small number that a foreign
   * routing rule might match.
   */
  private static final int DECRYPTED_BIT = 0x1000;

  /**
   * The number of distinct packet marks that identify relaying peers. The values remain below
   * 0x800, because the packet filter uses that bit.
   */
  private static final int PEER_MARK_COUNT = 0x7ff;

  private static final int REQID_REMOTE_CONNECTOR = 0x4000_0000;
  private static final int REQID_TRIAL = 0x1000_0000;

  /**
   * The anti-replay window in packets (RFC 4303, 3.4.3). The ESP plugin's is 4,032, but when a
   * peer's address changes, strongSwan must fit this bitmap twice into a message of 1,024 bytes.
   */
  private static final int REPLAY_WINDOW = 1_024;

  private XfrmChildConfig() {}

  /**
   * Adds the reqid, replay window, interface ID and marks to a CHILD_SA configuration.
   *
   * @param remote the remote traffic selectors of the CHILD_SA
   * @param interfaceId the {@code if_id} of the daemon's XFRM interface
   */
  static void add(
      ViciMessage.Builder child, Connection connection, SortedSet<Cidr> remote, int interfaceId) {
    var reserved = reservedReqid(connection, remote);
    boolean relays =
        reserved.isEmpty() && remote.stream().noneMatch(XfrmChildConfig::isSingleAddress);
    // Relaying peers all use the same reqid, because the kernel requires this for their
    // identical policies. Every other peer gets its own reqid, so that the SAs of peers that
    // share a NAT address are not confused.
    long ownReqid = reserved.isPresent() ? reserved.getAsInt() : checksum(connection.remoteId());
    child
        .put("reqid", Long.toString(relays ? interfaceId : ownReqid))
        .put("replay_window", Integer.toString(REPLAY_WINDOW))
        .put("if_id_in", Integer.toString(interfaceId))
        .put("if_id_out", Integer.toString(interfaceId));
    if (connection.transit() != null) {
      var mark =
          "0x%x/0x%x".formatted(DECRYPTED_BIT + (relays ? peerMark(connection) : 0), MARK_MASK);
      child.put("mark_in", mark).put("set_mark_in", mark);
    }
  }

  /**
   * Returns the reqid for a trial or a tunnel to a remote cluster, or empty. For a connector, the
   * reqid contains the position of the control address in its range. Unlike a checksum, it is thus
   * unique, and a remote cluster cannot choose the reqid of another cluster.
   */
  static OptionalInt reservedReqid(Connection connection, SortedSet<Cidr> remote) {
    if (connection.isTrial()) {
      return OptionalInt.of(REQID_TRIAL | low16Bits(remote.first()));
    }
    if (connection.remoteEdgeReqid() != 0) {
      return OptionalInt.of(connection.remoteEdgeReqid());
    }
    return remote.size() == 1 && ClusterSetAdmission.CONTROL_RANGE.contains(remote.first())
        ? OptionalInt.of(
            REQID_REMOTE_CONNECTOR
                | (int) ClusterSetAdmission.CONTROL_RANGE.index(remote.first().base()))
        : OptionalInt.empty();
  }

  private static long checksum(String name) {
    var sum = new CRC32();
    sum.update(name.getBytes(StandardCharsets.UTF_8));
    return sum.getValue();
  }

  /**
   * Returns the packet mark number, from 1 to 2047, that identifies a relaying peer. It is derived
   * from the peer's fabric address. These addresses are allocated sequentially, so different peers
   * rarely get the same number.
   */
  private static int peerMark(Connection connection) {
    long sum =
        connection.remoteSelectors().stream()
            .filter(XfrmChildConfig::isSingleAddress)
            .mapToLong(XfrmChildConfig::low16Bits)
            .sum();
    return 1 + (int) (sum % PEER_MARK_COUNT);
  }

  /** Returns the low 16 bits of an address. */
  static int low16Bits(Cidr address) {
    var bytes = ByteBuffer.wrap(address.base().bytes().toArray());
    return bytes.getChar(bytes.limit() - Character.BYTES);
  }

  static boolean isSingleAddress(Cidr selector) {
    return selector.length() == selector.base().bits();
  }
}
