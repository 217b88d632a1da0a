// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import io.selvedge.model.IpAddress;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A fully qualified domain name, normalized to lower case (RFC 4343).
 *
 * @param labels the labels from left to right, without the root label; each character represents
 *     one byte
 */
public record DomainName(List<String> labels) {
  public static final DomainName ROOT = new DomainName(List.of());
  static final int LABEL_MAX = 63;
  static final int SIZE_MAX = 255;
  private static final DomainName REVERSE_V4 = parse("in-addr.arpa");
  private static final DomainName REVERSE_V6 = parse("ip6.arpa");

  public DomainName {
    labels = labels.stream().map(DomainName::lower).toList();
    if (!areValid(labels)) {
      throw new IllegalArgumentException(
          ("invalid domain name '%s': each label must have 1 to 63"
                  + " characters and the name at most 253")
              .formatted(String.join(".", labels)));
    }
  }

  /**
   * Parses a domain name with or without a trailing dot.
   *
   * @throws IllegalArgumentException if a label is empty, or a label or the name is too long
   */
  public static DomainName parse(String text) {
    return new DomainName(split(text));
  }

  /** Parses a domain name with or without a trailing dot, or returns null if it is invalid. */
  public static @Nullable DomainName tryParse(String text) {
    return ROOT.prepend(split(text));
  }

  private static List<String> split(String text) {
    var bare = text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    return text.equals(".") ? List.of() : List.of(bare.split("\\.", -1));
  }

  /**
   * Returns the reverse-lookup name at which the PTR record of an address is found (RFC 1035,
   * section 3.5; RFC 3596, section 2.5).
   */
  public static DomainName reverse(IpAddress address) {
    var labels = new ArrayList<String>();
    for (byte each : address.bytes().toArray()) {
      labels.addAll(
          address.isV6()
              ? List.of(Integer.toHexString(each >> 4 & 15), Integer.toHexString(each & 15))
              : List.of(String.valueOf(each & 0xff)));
    }
    return Objects.requireNonNull(
        (address.isV6() ? REVERSE_V6 : REVERSE_V4).prepend(labels.reversed()));
  }

  /**
   * Returns the address whose {@link #reverse} name this is, or null if this is not such a name.
   */
  public @Nullable IpAddress toAddress() {
    boolean v6 = isIn(REVERSE_V6) && labels.size() == 32 + 2;
    if (!v6 && !(isIn(REVERSE_V4) && labels.size() == 4 + 2)) {
      return null;
    }
    var digits = labels.subList(0, labels.size() - 2).reversed();
    try {
      var address =
          v6
              ? IpAddress.of(HexFormat.of().parseHex(String.join("", digits)))
              : IpAddress.parse(String.join(".", digits));
      return reverse(address).equals(this) ? address : null;
    } catch (IllegalArgumentException none) {
      return null;
    }
  }

  /**
   * Returns this name with the given labels prepended, or null if the result is not a valid name.
   */
  public @Nullable DomainName prepend(List<String> more) {
    var all = new ArrayList<>(more);
    all.addAll(labels);
    return areValid(all) ? new DomainName(all) : null;
  }

  /** Returns whether this name equals the zone's name or is a subdomain of it. */
  public boolean isIn(DomainName zone) {
    int more = labels.size() - zone.labels.size();
    return more >= 0 && labels.subList(more, labels.size()).equals(zone.labels);
  }

  /** Returns the labels of this name relative to a zone that contains it. */
  public List<String> relativeTo(DomainName zone) {
    return labels.subList(0, labels.size() - zone.labels.size());
  }

  /** Returns the name in wire format, without compression. */
  byte[] bytes() {
    var out = new ByteArrayOutputStream();
    for (var label : labels) {
      out.write(label.length());
      out.writeBytes(label.getBytes(StandardCharsets.ISO_8859_1));
    }
    out.write(0);
    return out.toByteArray();
  }

  private static boolean areValid(List<String> labels) {
    int size = 1;
    for (var label : labels) {
      if (label.isEmpty() || label.length() > LABEL_MAX) {
        return false;
      }
      size += 1 + label.length();
    }
    return size <= SIZE_MAX;
  }

  private static String lower(String label) {
    var letters = label.toCharArray();
    for (int i = 0; i < letters.length; i++) {
      letters[i] = (char) lower(letters[i]);
    }
    return new String(letters);
  }

  static int lower(int letter) {
    return letter >= 'A' && letter <= 'Z' ? letter | 0x20 : letter;
  }

  /**
   * Returns the name in zone file notation. Special characters are escaped, so the result is safe
   * to print.
   */
  @Override
  public String toString() {
    var text = new StringBuilder();
    for (var label : labels) {
      label
          .chars()
          .forEach(each ->
              text.append(
                  each > ' ' && each < 0x7f && each != '.' && each != '\\'
                      ? Character.toString(each)
                      : "\\%03d".formatted(each)));
      text.append('.');
    }
    return labels.isEmpty() ? "." : text.toString();
  }
}
