// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.driver.nft.NftTransaction;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.TransportProtocol;
import io.selvedge.plan.policy.CompiledPolicyPart.ConnectionSide;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;

/**
 * An nftables rule in the kernel's encoding (linux/netfilter/nf_tables.h).
 *
 * @param comment a digest of the rule, by which an installed rule is recognized
 * @param expressions the encoded expressions; empty for a rule that was read from the kernel
 */
record EncodedNftRule(String comment, Bytes expressions) {

  private static final int VERDICT_REGISTER = 0;
  private static final int FIRST_REGISTER = 8;
  private static final int EQUAL = 0;
  private static final int NOT_EQUAL = 1;
  private static final int AT_MOST = 3;
  private static final int AT_LEAST = 5;
  private static final int META_L4PROTO = 16;
  private static final int CT_STATUS = 2;
  private static final int CT_PROTOCOL = 10;
  private static final int CT_SOURCE_PORT = 11;
  private static final int CT_SOURCE_IPV4 = 19;
  private static final int CT_SOURCE_IPV6 = 21;
  private static final int STATUS_DNAT = 0x20;
  private static final int ORIGINAL = 0;
  private static final int REPLY = 1;

  /** A sequence of expressions that stops the rule unless a condition is true. */
  interface MatchExpressions {
    void write(NetlinkRequest rule);
  }

  /**
   * Encodes a rule.
   *
   * @param chain the target of the verdict, or empty for {@link NftTransaction#ACCEPT}
   */
  static EncodedNftRule of(List<MatchExpressions> conditions, int verdict, String chain) {
    var rule = new NetlinkRequest().message(0, 0, 0, 0);
    conditions.forEach(condition -> condition.write(rule));
    expression(rule, "immediate").number(1, VERDICT_REGISTER).begin(2);
    NftTransaction.writeVerdict(rule, verdict, chain);
    rule.end().end().end();
    var bytes = rule.attributes();
    return new EncodedNftRule(
        HexFormat.of().formatHex(Digests.sha256().digest(bytes), 0, 8), Bytes.of(bytes));
  }

  /** Looks up one end of the connection. It is false for a connection of the other family. */
  static MatchExpressions address(ConnectionSide side, boolean v6, String set, boolean negated) {
    return rule -> {
      loadAddress(rule, side, v6);
      lookUp(rule, set, negated);
    };
  }

  /** Encodes {@code ct status dnat}. */
  static MatchExpressions translated() {
    var mask = ByteBuffer.allocate(4).order(ByteOrder.nativeOrder()).putInt(STATUS_DNAT).array();
    return rule -> {
      expression(rule, "ct").number(1, FIRST_REGISTER).number(2, CT_STATUS).end().end();
      expression(rule, "bitwise")
          .number(1, FIRST_REGISTER)
          .number(2, FIRST_REGISTER)
          .number(3, mask.length);
      rule.begin(4).put(1, mask).end().begin(5).put(1, new byte[4]).end().end().end();
      compare(rule, NOT_EQUAL, new byte[4]);
    };
  }

  static MatchExpressions portRange(TransportProtocol protocol, int first, int last) {
    return rule -> {
      requireProtocol(rule, protocol);
      if (first <= 1 && last == 65_535) {
        return;
      }
      load(rule, CT_SOURCE_PORT, REPLY, FIRST_REGISTER);
      compare(rule, first == last ? EQUAL : AT_LEAST, port(first));
      if (first != last) {
        compare(rule, AT_MOST, port(last));
      }
    };
  }

  /**
   * Looks up the server's address and port. The protocol is tested first because nft(8) cannot load
   * its own listing of the rule otherwise.
   */
  static MatchExpressions portSet(TransportProtocol protocol, boolean v6, String set) {
    return rule -> {
      int next = FIRST_REGISTER + (v6 ? 4 : 1);
      requireProtocol(rule, protocol);
      loadAddress(rule, ConnectionSide.SERVER, v6);
      expression(rule, "ct").number(1, next).number(2, CT_PROTOCOL).end().end();
      load(rule, CT_SOURCE_PORT, REPLY, next + 1);
      lookUp(rule, set, false);
    };
  }

  /** Returns the fields that follow the address in the key of a {@link #portSet}. */
  static Bytes portKey(TransportProtocol protocol, int port) {
    return Bytes.of(ByteBuffer.allocate(8).put(0, number(protocol)).put(4, port(port)).array());
  }

  private static byte number(TransportProtocol protocol) {
    return switch (protocol) {
      case TCP -> 6;
      case UDP -> 17;
      case SCTP -> (byte) 132;
    };
  }

  private static byte[] port(int port) {
    return new byte[] {(byte) (port >> Byte.SIZE), (byte) port};
  }

  private static void requireProtocol(NetlinkRequest rule, TransportProtocol protocol) {
    expression(rule, "meta").number(1, FIRST_REGISTER).number(2, META_L4PROTO).end().end();
    compare(rule, EQUAL, new byte[] {number(protocol)});
  }

  private static void loadAddress(NetlinkRequest rule, ConnectionSide side, boolean v6) {
    int direction = side == ConnectionSide.CLIENT ? ORIGINAL : REPLY;
    load(rule, v6 ? CT_SOURCE_IPV6 : CT_SOURCE_IPV4, direction, FIRST_REGISTER);
  }

  private static void load(NetlinkRequest rule, int key, int direction, int register) {
    expression(rule, "ct").number(1, register).number(2, key);
    rule.put(3, new byte[] {(byte) direction}).end().end();
  }

  private static void compare(NetlinkRequest rule, int operator, byte[] value) {
    expression(rule, "cmp").number(1, FIRST_REGISTER).number(2, operator);
    rule.begin(3).put(1, value).end().end().end();
  }

  private static void lookUp(NetlinkRequest rule, String set, boolean negated) {
    expression(rule, "lookup").text(1, set).number(2, FIRST_REGISTER);
    rule.number(5, negated ? 1 : 0).end().end();
  }

  /** Starts an expression and its data, both of which the caller must end. */
  private static NetlinkRequest expression(NetlinkRequest rule, String name) {
    return rule.begin(1).text(1, name).begin(2);
  }
}
