// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;

/**
 * An element of an nftables set or map, in the kernel's encoding. Each field of a concatenated key
 * is padded to a multiple of four bytes.
 */
public record NftElement(Bytes key, ValueKind kind, Bytes value) {
  private static final int KEY = 1;
  private static final int DATA = 2;
  private static final int FLAGS = 3;
  private static final int KEY_END = 10;
  private static final int INTERVAL_END = 1;
  private static final int DATA_VALUE = 1;
  private static final int DATA_VERDICT = 2;
  private static final int VERDICT_CHAIN = 2;

  /** The meaning of an element's value. */
  public enum ValueKind {
    /** The value is empty. An interval without an end extends to the highest key. */
    NONE,
    /** The data of a map entry. */
    DATA,
    /** The name of the chain to which an entry of a verdict map jumps. */
    CHAIN,
    /** The first key after an interval, in a set whose key has one field. */
    INTERVAL_END,
    /** The first key after an interval of a verdict map, followed by the name of a chain. */
    INTERVAL_END_AND_CHAIN,
    /** The last key of a range, in a set whose key has several fields. */
    LAST_KEY
  }

  /** Returns a set element whose key is the concatenation of the fields. */
  public static NftElement of(Bytes... fields) {
    return new NftElement(Bytes.concat(List.of(fields)), ValueKind.NONE, Bytes.EMPTY);
  }

  public static NftElement jump(Bytes key, String chain) {
    return new NftElement(key, ValueKind.CHAIN, Bytes.of(chain.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns the element of an interval set whose key is one address. */
  public static NftElement interval(Cidr cidr) {
    var end = lastAddress(cidr).toArray();
    for (int at = end.length - 1; at >= 0; at--) {
      if (++end[at] != 0) {
        return new NftElement(cidr.base().bytes(), ValueKind.INTERVAL_END, Bytes.of(end));
      }
    }
    return of(cidr.base().bytes());
  }

  /** Returns the entry of a verdict map that jumps to a chain for this {@link #interval}. */
  NftElement withJump(String chain) {
    var name = Bytes.of(chain.getBytes(StandardCharsets.UTF_8));
    return kind == ValueKind.INTERVAL_END
        ? new NftElement(key, ValueKind.INTERVAL_END_AND_CHAIN, Bytes.concat(List.of(value, name)))
        : jump(key, chain);
  }

  /** Returns the chain to which this element jumps, or an empty string. */
  String chain() {
    int start = kind == ValueKind.CHAIN ? 0 : hasEnd() ? key.size() : value.size();
    return new String(value.toArray(), start, value.size() - start, StandardCharsets.UTF_8);
  }

  /** Returns whether this element is an interval whose end is a separate element in the kernel. */
  boolean hasEnd() {
    return kind == ValueKind.INTERVAL_END || kind == ValueKind.INTERVAL_END_AND_CHAIN;
  }

  /** Returns the element of an interval set whose key is some bytes followed by addresses. */
  public static NftElement range(Bytes start, List<Cidr> cidrs) {
    var first = new ArrayList<>(List.of(start));
    var last = new ArrayList<>(first);
    for (var cidr : cidrs) {
      first.add(cidr.base().bytes());
      last.add(lastAddress(cidr));
    }
    return new NftElement(Bytes.concat(first), ValueKind.LAST_KEY, Bytes.concat(last));
  }

  private static Bytes lastAddress(Cidr cidr) {
    var address = cidr.base().bytes().toArray();
    for (int bit = cidr.length(); bit < cidr.base().bits(); bit++) {
      address[bit / Byte.SIZE] |= (byte) (0x80 >> (bit % Byte.SIZE));
    }
    return Bytes.of(address);
  }

  /** Returns a part of the key. */
  public Bytes keyPart(int offset, int length) {
    return Bytes.of(Arrays.copyOfRange(key.toArray(), offset, offset + length));
  }

  /** Appends this element to a list of elements. A deletion identifies a map entry by its key. */
  void write(NetlinkRequest request, boolean adding) {
    request.begin(1).begin(KEY).put(1, key.toArray()).end();
    if (kind == ValueKind.LAST_KEY) {
      request.begin(KEY_END).put(1, value.toArray()).end();
    } else if (kind == ValueKind.DATA && adding) {
      request.begin(DATA).put(1, value.toArray()).end();
    } else if (adding && !chain().isEmpty()) {
      NftTransaction.writeVerdict(request.begin(DATA), NftTransaction.JUMP, chain());
      request.end();
    }
    if (hasEnd()) {
      request
          .end()
          .begin(1)
          .begin(KEY)
          .put(1, Arrays.copyOf(value.toArray(), key.size()))
          .end()
          .number(FLAGS, INTERVAL_END);
    }
    request.end();
  }

  /** Decodes an element. The end of an interval is separate until {@link #joinIntervals}. */
  static NftElement read(NetlinkMessage element) {
    var key = Bytes.of(element.get(KEY).get(DATA_VALUE).bytes());
    if (element.get(FLAGS).number() == INTERVAL_END) {
      return new NftElement(key, ValueKind.INTERVAL_END, key);
    }
    var last = element.get(KEY_END).get(DATA_VALUE).bytes();
    if (last.length > 0) {
      return new NftElement(key, ValueKind.LAST_KEY, Bytes.of(last));
    }
    var data = element.get(DATA);
    var chain = data.get(DATA_VERDICT).get(VERDICT_CHAIN).text();
    if (!chain.isEmpty()) {
      return jump(key, chain);
    }
    var value = Bytes.of(data.get(DATA_VALUE).bytes());
    return new NftElement(key, value.size() > 0 ? ValueKind.DATA : ValueKind.NONE, value);
  }

  /**
   * Combines the start of each interval with its end. Older versions of nft(8) omit an end at which
   * the next interval starts.
   */
  static List<NftElement> joinIntervals(List<NftElement> all) {
    if (all.stream().noneMatch(each -> each.kind == ValueKind.INTERVAL_END)) {
      return all;
    }
    var keys = new TreeSet<>(NftElement::compareKeys);
    keys.addAll(all);
    var intervals = new ArrayList<NftElement>();
    for (var start : all) {
      if (start.kind != ValueKind.INTERVAL_END) {
        var end = keys.higher(start);
        var interval =
            end == null ? start : new NftElement(start.key, ValueKind.INTERVAL_END, end.key);
        intervals.add(start.kind == ValueKind.CHAIN ? interval.withJump(start.chain()) : interval);
      }
    }
    return intervals;
  }

  static int compareKeys(NftElement one, NftElement other) {
    return Arrays.compareUnsigned(one.key.toArray(), other.key.toArray());
  }
}
