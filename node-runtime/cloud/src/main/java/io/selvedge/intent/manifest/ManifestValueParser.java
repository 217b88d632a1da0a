// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Parses names, IP addresses and CIDRs in manifests. The rules are stricter than those of the
 * model's own parsers.
 */
public final class ManifestValueParser {
  private static final Pattern SUBDOMAIN =
      Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*");
  private static final Pattern DNS_LABEL = Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?");
  private static final Pattern LABEL_VALUE =
      Pattern.compile("[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?");
  private static final Pattern DOTTED =
      Pattern.compile("(0|[1-9]\\d{0,2})(\\.(0|[1-9]\\d{0,2})){3}");
  private static final Pattern LENIENT_CIDR = Pattern.compile("([^/]{2,64})/0*(\\d{1,3})");

  private ManifestValueParser() {}

  /** Parses an RFC 1123 subdomain, the format of Kubernetes object names. */
  static String name(YamlField field) throws ManifestException {
    String text = field.text();
    if (text.length() > 253 || !SUBDOMAIN.matcher(text).matches()) {
      throw field.fault(
          "'" + text + "' is not a valid name",
          "use at most 253 lower-case letters, digits, '-' and '.'");
    }
    return text;
  }

  /** Parses a cluster name. Dots are not allowed, so that {@code cluster.node} is unambiguous. */
  static String clusterName(YamlField field) throws ManifestException {
    return dnsLabel(field, "cluster");
  }

  /** Parses the name of an object of the given kind, which must be a DNS label (RFC 1123). */
  static String dnsLabel(YamlField field, String kind) throws ManifestException {
    String text = field.text();
    if (text.length() > 63 || !DNS_LABEL.matcher(text).matches()) {
      throw field.fault(
          "'" + text + "' is not a valid " + kind + " name",
          "use at most 63 lower-case letters, digits and '-'");
    }
    return text;
  }

  /** Parses a label value or a UID. An empty value is allowed and means absent. */
  static String labelValue(ValueWithLocation<String> label) throws ManifestException {
    String text = label.value();
    if (!text.isEmpty() && (text.length() > 63 || !LABEL_VALUE.matcher(text).matches())) {
      throw new ManifestException(
          label,
          "'" + text + "' is not a valid label value",
          "use at most 63 letters, digits, '-', '_' and '.'");
    }
    return text;
  }

  static List<ValueWithLocation<Cidr>> cidrs(YamlField list) throws ManifestException {
    return YamlField.readAll(list.items(), ManifestValueParser::cidr);
  }

  /** Parses a comma-separated list of CIDRs. */
  static List<ValueWithLocation<Cidr>> listedCidrs(ValueWithLocation<String> list)
      throws ManifestException {
    var cidrs = new ArrayList<ValueWithLocation<Cidr>>();
    for (var text : list.value().split(",", -1)) {
      cidrs.add(cidr(new ValueWithLocation<>(text.strip(), list.location())));
    }
    return cidrs;
  }

  public static ValueWithLocation<Cidr> cidr(YamlField field) throws ManifestException {
    return cidr(field.locatedText());
  }

  private static ValueWithLocation<Cidr> cidr(ValueWithLocation<String> literal)
      throws ManifestException {
    String text = literal.value();
    int slash = text.indexOf('/');
    if (slash < 0 || !text.substring(slash + 1).matches("0|[1-9]\\d{0,2}")) {
      throw new ManifestException(
          literal, "'" + text + "' is not a CIDR", "use a form such as 10.244.1.0/24");
    }
    var base = address(new ValueWithLocation<>(text.substring(0, slash), literal.location()));
    int length = Integer.parseInt(text.substring(slash + 1));
    if (length > base.bits()) {
      throw new ManifestException(
          literal,
          "'" + text + "' has a prefix length greater than " + base.bits(),
          "use a prefix length from 0 to " + base.bits());
    }
    var cidr = Cidr.of(base, length);
    if (!cidr.base().equals(base)) {
      throw new ManifestException(
          literal, "'%s/%d' has host bits set".formatted(base, length), "write " + cidr);
    }
    return new ValueWithLocation<>(cidr, literal.location());
  }

  /**
   * Parses a CIDR as Kubernetes reads it in a NetworkPolicy: host bits are ignored, numbers with
   * leading zeros are decimal, and an IPv4-mapped range is an IPv4 range.
   */
  static Cidr lenientCidr(YamlField field) throws ManifestException {
    var parts = LENIENT_CIDR.matcher(field.text());
    if (!parts.matches()) {
      throw field.fault("'" + field.text() + "' is not a CIDR", "use a form such as 10.244.1.0/24");
    }
    var literal = parts.group(1).replaceAll("(?<![0-9a-fA-F])0+(?=[0-9])", "");
    var base = address(new ValueWithLocation<>(literal, field.location()));
    int length = Integer.parseInt(parts.group(2));
    int bits = literal.contains(":") ? 128 : 32;
    if (length > bits) {
      throw field.fault(
          "'" + field.text() + "' has a prefix length greater than " + bits,
          "use a prefix length from 0 to " + bits);
    }
    int mappedBits = bits - base.bits();
    return length >= mappedBits
        ? Cidr.of(base, length - mappedBits)
        : Cidr.of(IpAddress.parse("::fffe:0:0"), length);
  }

  /** Returns the constant whose spelling is the text of the field. */
  static <T> T choice(YamlField field, Map<T, String> spellings) throws ManifestException {
    for (var each : spellings.entrySet()) {
      if (each.getValue().equals(field.text())) {
        return each.getKey();
      }
    }
    throw field.fault(
        "'" + field.text() + "' is not a supported value",
        "use one of " + String.join(", ", new TreeSet<>(spellings.values())));
  }

  public static IpAddress address(ValueWithLocation<String> literal) throws ManifestException {
    String text = literal.value();
    boolean plausible =
        text.indexOf(':') >= 0 ? text.indexOf('%') < 0 : DOTTED.matcher(text).matches();
    if (plausible) {
      try {
        return IpAddress.parse(text);
      } catch (IllegalArgumentException notAnAddress) {
        // Fall through to the common error below.
      }
    }
    throw new ManifestException(
        literal,
        "'" + text + "' is not an IP address",
        "use a form such as 10.99.2.2 or 2001:db8::2");
  }
}
