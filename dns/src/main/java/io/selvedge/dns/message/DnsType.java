// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/**
 * The numeric DNS record types. Queries for any type from 0 to 65535 can be forwarded, including
 * unknown types (RFC 3597).
 */
public final class DnsType {
  public static final int A = 1;
  public static final int NS = 2;
  public static final int CNAME = 5;
  public static final int SOA = 6;
  public static final int PTR = 12;
  public static final int HINFO = 13;
  public static final int MX = 15;
  public static final int TXT = 16;
  public static final int AAAA = 28;
  public static final int SRV = 33;
  public static final int ANY = 255;
  static final int OPT = 41;
  static final int IXFR = 251;
  static final int AXFR = 252;
  private static final Map<String, Integer> BY_NAME =
      Map.of(
          "A", A, "NS", NS, "CNAME", CNAME, "SOA", SOA, "PTR", PTR, "MX", MX, "TXT", TXT, "AAAA",
          AAAA, "SRV", SRV, "ANY", ANY);

  private DnsType() {}

  /**
   * Describes where the RDATA of a record type contains domain names, which may arrive compressed
   * (RFC 3597, section 4).
   *
   * @param offset the number of bytes before the first name
   * @param compressed whether the names may be compressed when they are sent
   */
  record RdataNameLayout(int offset, int count, boolean compressed) {}

  static RdataNameLayout nameLayout(int type) {
    return switch (type) {
      case NS, 3, 4, CNAME, 7, 8, 9, PTR -> new RdataNameLayout(0, 1, true);
      case SOA, 14 -> new RdataNameLayout(0, 2, true);
      case MX -> new RdataNameLayout(2, 1, true);
      case 17 -> new RdataNameLayout(0, 2, false);
      case 18, 21, 36 -> new RdataNameLayout(2, 1, false);
      case 26 -> new RdataNameLayout(2, 2, false);
      case SRV -> new RdataNameLayout(6, 1, false);
      case 39 -> new RdataNameLayout(0, 1, false);
      default -> new RdataNameLayout(0, 0, false);
    };
  }

  /** Returns the mnemonic of a record type, or the generic form such as {@code TYPE65}. */
  public static String name(int type) {
    return BY_NAME.entrySet().stream()
        .filter(each -> each.getValue() == type)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("TYPE" + type);
  }

  /**
   * Parses a record type in the format of {@link #name}, ignoring case.
   *
   * @throws IllegalArgumentException if the text is not a known type; the message lists the valid
   *     types
   */
  public static int parse(String text) {
    var name = text.toUpperCase(Locale.ROOT);
    var type =
        name.matches("TYPE[0-9]{1,5}")
            ? Integer.valueOf(name.substring("TYPE".length()))
            : BY_NAME.get(name);
    if (type == null || type > 0xffff) {
      throw new IllegalArgumentException(
          "unknown DNS record type '%s': use one of %s, or a number in the form TYPE65"
              .formatted(text, new TreeSet<>(BY_NAME.keySet())));
    }
    return type;
  }
}
