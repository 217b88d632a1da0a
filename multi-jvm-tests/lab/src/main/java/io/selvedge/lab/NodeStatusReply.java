// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status that a node reports on its control socket, parsed into the fields that the lab uses.
 *
 * @param health whether the node's pods reach all allowed peers: healthy, degraded, down or unknown
 * @param faults the node's current fault messages, keyed by the reporting component
 * @param operations the changes that each driver has made since the JVM started
 * @param rejections the number of received messages that were rejected, by reason
 * @param drops the number of packets that the node's filter dropped, by reason
 * @param document the complete JSON status document
 */
public record NodeStatusReply(
    String node,
    List<String> roles,
    String site,
    String fabricAddress,
    String health,
    boolean inSync,
    SortedMap<String, String> faults,
    List<Tunnel> tunnels,
    Map<String, Operations> operations,
    SortedMap<String, Long> rejections,
    SortedMap<String, Long> drops,
    Map<String, Object> document) {

  /**
   * The status of a node's tunnel to one peer.
   *
   * @param path direct, lan, relay or none
   * @param via the relay node if the path is relay; for a connector, {@code standby} or {@code tcp}
   *     where these apply; otherwise empty
   * @param health whether pod traffic passes through the tunnel
   * @param fault the reason why traffic does not pass; empty if no fault is known
   * @param ikeIds the ids of the IKE SAs; like the CHILD_SA ids, they change with every new
   *     negotiation
   * @param operations the number of changes that the IPsec driver has made to this tunnel since the
   *     JVM started; -1 if the node does not report it
   */
  public record Tunnel(
      String peer,
      String state,
      String path,
      String via,
      String health,
      String fault,
      List<String> ikeIds,
      List<String> childIds,
      long operations) {
    public boolean isDirect() {
      return state.equals("up") && (path.equals("direct") || path.equals("lan"));
    }

    /** Returns the tunnel's path for display, such as {@code relay (cloud1)}. */
    public String describePath() {
      return via.isEmpty() ? path : "%s (%s)".formatted(path, via);
    }

    public String ids() {
      return "ike " + String.join(",", ikeIds) + " child " + String.join(",", childIds);
    }
  }

  /**
   * Returns whether the node's pods reach all allowed peers and its records are in sync with its
   * neighbors.
   */
  public boolean isHealthy() {
    return health.equals("healthy") && inSync;
  }

  /** Describes the node's health with everything that can make it unhealthy. */
  public String describeHealth() {
    var unhealthy =
        tunnels().stream()
            .filter(tunnel -> !tunnel.health().equals("healthy"))
            .map(tunnel -> "%s %s %s".formatted(tunnel.peer(), tunnel.health(), tunnel.fault()))
            .toList();
    return "reports health '%s'; unhealthy tunnels: %s; faults: %s; records %s"
        .formatted(health(), unhealthy, faults(), inSync() ? "in sync" : "not in sync yet");
  }

  /**
   * Returns whether the node runs the actor system through which nodes query each other. An edge
   * starts it only after its tunnels are up.
   */
  boolean answersQueries() {
    return map(document.get("uptimeSeconds")).get("cluster") instanceof Number seconds
        && seconds.doubleValue() > 0;
  }

  /**
   * Returns the connectors that the node currently uses, if the fabric has several. The connector
   * that forwards the node's traffic comes first.
   */
  public List<String> connectors() {
    return list(map(document.get("connectors")), "active").stream().map(String::valueOf).toList();
  }

  /**
   * Returns whether the node currently uses the connectors that it prefers, in the preferred order.
   * The result is false after a failover, until the node has switched back.
   */
  public boolean usesPreferredConnector() {
    return connectors().equals(list(map(document.get("connectors")), "preferred"));
  }

  /**
   * The number of changes that one driver (such as the route, nftables or IPsec driver) has made to
   * the host, and the cause of the most recent change.
   */
  public record Operations(long count, String lastCause) {}

  public @Nullable Tunnel tunnel(String peer) {
    return tunnels.stream().filter(one -> one.peer().equals(peer)).findFirst().orElse(null);
  }

  /** Returns the sorted fabric addresses of the members that are up in the node's Akka cluster. */
  public List<String> members() {
    return list(document, "members").stream()
        .map(NodeStatusReply::map)
        .filter(member -> text(member, "status").equals("Up"))
        .map(member -> text(member, "address").replaceFirst(":\\d+$", ""))
        .sorted()
        .toList();
  }

  static NodeStatusReply of(Map<String, Object> document) {
    var tunnels =
        list(document, "tunnels").stream()
            .map(NodeStatusReply::map)
            .map(one ->
                new Tunnel(
                    text(one, "peer"),
                    text(one, "state"),
                    text(one, "path"),
                    via(one),
                    text(one, "health"),
                    text(map(one.get("fault")), "message"),
                    strings(one, "ikeIds"),
                    strings(one, "childIds"),
                    number(one, "operations", -1)))
            .toList();
    var operations = new TreeMap<String, Operations>();
    map(document.get("operations"))
        .forEach((driver, value) -> {
          var one = map(value);
          long count = number(one, "count", 0);
          operations.put(driver, new Operations(count, text(one, "lastCause")));
        });
    var faults = new TreeMap<String, String>();
    map(document.get("faults"))
        .forEach((component, message) -> faults.put(component, message.toString()));
    return new NodeStatusReply(
        text(document, "node"),
        strings(document, "roles"),
        text(document, "site"),
        text(document, "fabricAddress"),
        text(document, "health"),
        Boolean.TRUE.equals(document.get("inSync")),
        faults,
        tunnels,
        operations,
        counts(document, "rejections"),
        counts(document, "drops"),
        document);
  }

  private static String via(Map<String, Object> tunnel) {
    return Stream.of(
            text(tunnel, "relay"),
            Boolean.TRUE.equals(tunnel.get("standby")) ? "standby" : "",
            text(tunnel, "transport").equals("tcp") ? "tcp" : "")
        .filter(word -> !word.isEmpty())
        .collect(Collectors.joining(" "));
  }

  private static SortedMap<String, Long> counts(Map<String, Object> document, String field) {
    var counts = new TreeMap<String, Long>();
    map(document.get(field))
        .forEach((reason, count) -> {
          if (count instanceof Number number) {
            counts.put(reason, number.longValue());
          }
        });
    return counts;
  }

  private static List<?> list(Map<String, Object> map, String field) {
    return map.get(field) instanceof List<?> list ? list : List.of();
  }

  private static List<String> strings(Map<String, Object> map, String field) {
    return list(map, field).stream().map(String::valueOf).sorted().toList();
  }

  private static long number(Map<String, Object> map, String field, long defaultValue) {
    return map.get(field) instanceof Number number ? number.longValue() : defaultValue;
  }

  private static String text(Map<String, Object> map, String field) {
    var value = map.get(field);
    return value == null ? "" : value.toString();
  }

  @SuppressWarnings("unchecked") // the keys of JSON objects are strings
  private static Map<String, Object> map(@Nullable Object value) {
    return value instanceof Map<?, ?> map ? (Map<String, Object>) map : Map.of();
  }
}
