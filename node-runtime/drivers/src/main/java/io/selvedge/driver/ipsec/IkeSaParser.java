// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.plan.IpsecResource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Parses the events streamed by the VICI command {@code list-sas} into IKE SAs. */
final class IkeSaParser {
  private static final Set<String> INSTALLED_STATES = Set.of("INSTALLED", "UPDATING", "REKEYING");
  private static final IpAddress UNKNOWN_ADDRESS = IpAddress.parse("0.0.0.0");

  private IkeSaParser() {}

  /** Returns the IKE SAs in one event. Charon sends one event per IKE SA. */
  static List<IkeSa> read(ViciMessage event) {
    var sas = new ArrayList<IkeSa>();
    event.sections().forEach((name, sa) -> sas.add(ikeSa(name, sa)));
    return sas;
  }

  private static IkeSa ikeSa(String connection, ViciMessage sa) {
    return new IkeSa(
        sa.number("uniqueid"),
        connection,
        sa.text("remote-id", "%any").equals("%any")
            ? "%any"
            : connection.substring(0, Math.max(0, connection.lastIndexOf('-'))),
        state(sa.text("state", "")),
        "yes".equals(sa.text("initiator")),
        address(sa.text("local-host", "")),
        address(sa.text("remote-host", "")),
        (int) sa.number("remote-port"),
        Duration.ofSeconds(sa.number("established")),
        sa.text("ake1", "").startsWith("ML_KEM"),
        children(sa));
  }

  private static IkeSa.State state(String text) {
    return switch (text) {
      case "ESTABLISHED", "REKEYING" -> IkeSa.State.ESTABLISHED;
      case "REKEYED", "DELETING", "DESTROYING" -> IkeSa.State.ENDING;
      default -> IkeSa.State.CONNECTING;
    };
  }

  /**
   * Parses an address. Charon reports {@code %any} for an address that it does not know yet, which
   * is mapped to 0.0.0.0.
   */
  private static IpAddress address(String text) {
    return text.isEmpty() || text.startsWith("%") ? UNKNOWN_ADDRESS : IpAddress.parse(text);
  }

  private static List<IkeSa.ChildSa> children(ViciMessage sa) {
    var children = new ArrayList<IkeSa.ChildSa>();
    for (var child : sa.section("child-sas").sections().values()) {
      if (INSTALLED_STATES.contains(child.text("state", ""))) {
        children.add(
            new IkeSa.ChildSa(
                child.number("uniqueid"),
                cidrs(child.texts("local-ts")),
                cidrs(child.texts("remote-ts")),
                child.text("spi-in", ""),
                child.text("spi-out", ""),
                child.number("packets-in"),
                child.number("packets-out")));
      }
    }
    return children;
  }

  /**
   * Returns whether an IKE SA has a CHILD_SA whose traffic selectors do not match the connection.
   * The connection's separate CHILD_SA for relayed traffic is not checked.
   */
  static boolean hasMismatchedChild(ViciMessage sa, IpsecResource.Connection connection) {
    return sa.section("child-sas").sections().values().stream()
        .filter(child ->
            !child.texts("local-ts").isEmpty()
                && !connection.transitChild().equals(child.text("name")))
        .anyMatch(child ->
            !connection.accepts(cidrs(child.texts("local-ts")), cidrs(child.texts("remote-ts"))));
  }

  /**
   * Parses traffic selectors as prefixes. Returns an empty set if any selector has an address range
   * or a port, which managed CHILD_SAs never have.
   */
  private static SortedSet<Cidr> cidrs(List<String> texts) {
    try {
      return texts.stream().map(Cidr::parse).collect(Collectors.toCollection(TreeSet::new));
    } catch (IllegalArgumentException rangeOrPort) {
      return new TreeSet<>();
    }
  }
}
