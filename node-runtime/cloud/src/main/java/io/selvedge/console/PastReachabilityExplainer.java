// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import io.selvedge.console.ConsoleSnapshot.NodeRow;
import io.selvedge.console.ConsoleSnapshot.TunnelRow;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply;
import io.selvedge.node.diagnostics.QueryException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains from the audit log whether two nodes could reach each other at a past time. The result
 * has the format of {@code explain.schema.json}, without network policies, whose decisions the
 * audit log does not record.
 */
final class PastReachabilityExplainer {
  private final ConsoleSnapshot snapshot;
  private final List<PathStep> links = new ArrayList<>();

  record PastExplanation(
      boolean recorded,
      String from,
      String to,
      ConnectivityExplanationReply.@Nullable Backends service,
      ConnectivityExplanationReply.@Nullable PolicyDecision policy,
      List<String> pending,
      @Nullable PathStep broken,
      List<PastPath> paths) {}

  record PastPath(String from, String to, @Nullable String problem, List<PathStep> links) {}

  record PathStep(
      String from,
      String to,
      String link,
      String state,
      String message,
      List<String> records,
      @Nullable String fix) {}

  private PastReachabilityExplainer(ConsoleSnapshot snapshot) {
    this.snapshot = snapshot;
  }

  /**
   * Explains the path between two ends, each given as a node's name or as an address.
   *
   * @throws QueryException if an end belonged to no node
   */
  static PastExplanation explain(ConsoleSnapshot snapshot, String from, String to) {
    var explainer = new PastReachabilityExplainer(snapshot);
    var a = explainer.find(from);
    var b = explainer.find(to);
    explainer.addLinks(a, b);
    var broken = explainer.links.stream().filter(link -> link.state().equals("failed")).findFirst();
    var path = new PastPath(a.name(), b.name(), null, explainer.links);
    return new PastExplanation(
        true, a.name(), b.name(), null, null, List.of(), broken.orElse(null), List.of(path));
  }

  private void addLinks(NodeRow a, NodeRow b) {
    for (var node : a.equals(b) ? List.of(a) : List.of(a, b)) {
      var state =
          switch (node.state()) {
            case HEALTHY -> "ok";
            // An offline node may still reach its neighbors, which its tunnels show.
            case DEGRADED, DOWN, OFFLINE -> "degraded";
            case UNKNOWN -> "unknown";
          };
      var message =
          "%s was a member of the fabric, and its state was %s%s"
              .formatted(node.name(), EnumNames.lower(node.state()), cause(node.cause()));
      add(node.name(), node.name(), "grant", state, message, null);
    }
    if (a.equals(b)) {
      return;
    }
    if (isEdge(a) && isEdge(b)) {
      var shared = a.communities().stream().filter(b.communities()::contains).toList();
      if (shared.isEmpty()) {
        var fix = "add both nodes to one Community";
        add(a.name(), b.name(), "community", "failed", "the nodes shared no Community", fix);
        return;
      }
      var message = "both nodes were members of " + String.join(", ", shared);
      add(a.name(), b.name(), "community", "ok", message, null);
    }
    var direct = snapshot.tunnel(a.name(), b.name()).filter(tunnel -> !tunnel.backbone());
    if (direct.isPresent()) {
      addTunnel(direct.get());
      return;
    }
    Stream.of(a, b).filter(PastReachabilityExplainer::isEdge).forEach(this::addUplink);
  }

  private void addUplink(NodeRow node) {
    snapshot.tunnelsOf(node.name()).reversed().stream()
        .filter(tunnel -> isConnector(tunnel.a()) || isConnector(tunnel.b()))
        .findFirst()
        .ifPresentOrElse(
            this::addTunnel,
            () ->
                add(
                    node.name(),
                    node.name(),
                    "path",
                    "failed",
                    node.name() + " had no tunnel to a connector",
                    "run 'selvedge history %s'".formatted(node.name())));
  }

  private void addTunnel(TunnelRow tunnel) {
    var state =
        switch (tunnel.state()) {
          case DIRECT -> "ok";
          case RELAYED, DEGRADED -> "degraded";
          case LOST, PENDING -> "failed";
          case UNKNOWN -> "unknown";
        };
    add(
        tunnel.a(),
        tunnel.b(),
        "path",
        state,
        "the tunnel between %s and %s was %s since %s%s"
            .formatted(
                tunnel.a(),
                tunnel.b(),
                EnumNames.lower(tunnel.state()),
                tunnel.since(),
                cause(tunnel.cause())),
        state.equals("ok")
            ? null
            : "run 'selvedge history %s %s'".formatted(tunnel.a(), tunnel.b()));
  }

  private void add(
      String from, String to, String link, String state, String text, @Nullable String fix) {
    links.add(new PathStep(from, to, link, state, text, List.of(), fix));
  }

  private NodeRow find(String end) {
    return Optional.ofNullable(snapshot.node(end))
        .or(() -> ownerOf(end))
        .orElseThrow(() ->
            new QueryException(
                400,
                ("no node had the name or address '%s' at that time. The audit log"
                        + " does not record where pods ran: enter a node or"
                        + " an address, or return to the present")
                    .formatted(end)));
  }

  private Optional<NodeRow> ownerOf(String text) {
    IpAddress address;
    try {
      address = IpAddress.parse(text);
    } catch (IllegalArgumentException notAnAddress) {
      return Optional.empty();
    }
    return snapshot.nodes().stream()
        .filter(node ->
            address.toString().equals(node.fabricAddress())
                || node.podCidrs().stream().anyMatch(cidr -> Cidr.parse(cidr).contains(address)))
        .findFirst();
  }

  private boolean isConnector(String name) {
    var node = snapshot.node(name);
    return node != null && node.roles().contains(NodeRole.CONNECTOR.toString());
  }

  private static boolean isEdge(NodeRow node) {
    return node.roles().contains(NodeRole.EDGE.toString());
  }

  private static String cause(@Nullable String cause) {
    return cause == null ? "" : ": " + cause;
  }
}
