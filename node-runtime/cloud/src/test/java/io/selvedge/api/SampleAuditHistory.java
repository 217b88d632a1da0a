// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.selvedge.actors.audit.AuditEvent;
import io.selvedge.actors.audit.AuditFactChange;
import io.selvedge.actors.audit.AuditHistoryEntry;
import io.selvedge.actors.audit.AuditTrail;
import io.selvedge.actors.audit.AuditedStateFact;
import io.selvedge.actors.audit.MemoryAuditTrail;
import io.selvedge.actors.audit.TunnelHealth;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.json.Json;
import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Problem;
import io.selvedge.node.diagnostics.ApiResponse;
import io.selvedge.node.diagnostics.ConnectivityExplanationReply;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.DnsResolveReply;
import io.selvedge.node.diagnostics.HealthModel;
import io.selvedge.node.diagnostics.HealthModelInputs.Trait;
import io.selvedge.node.diagnostics.NodeObservation;
import io.selvedge.node.diagnostics.PingReply;
import io.selvedge.node.diagnostics.ServiceEndpointsReply;
import io.selvedge.node.testing.ObservedFabric;
import io.selvedge.paths.PathHealth;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A small audit history for tests, with two nodes and a tunnel between them that is planned and
 * then established a minute later. Also provides canned replies to diagnostic requests.
 */
public final class SampleAuditHistory {
  public static final Instant START = Instant.parse("2026-11-22T10:00:00Z");
  public static final Instant END = START.plusSeconds(600);
  private static final AuditEventCause CAUSE =
      AuditEventCause.of("planned", List.of("Community beijing/community:line@1.3"));

  private final MemoryAuditTrail trail = new MemoryAuditTrail();

  public SampleAuditHistory() {
    trail.record(
        List.of(
            fabric(),
            node(1, "plant-a"),
            node(2, "plant-b"),
            named(
                EntityKind.COMMUNITY, "line", new AuditedStateFact.CommunityDeclaration(members())),
            named(
                EntityKind.SERVICE,
                "shop/till",
                new AuditedStateFact.DeclaredService(List.of("10.96.7.7"), List.of("TCP 80"), 2)),
            tunnel(1, 60, TunnelHealth.PLANNED, "planned", "tunnel planned"),
            tunnel(2, 120, TunnelHealth.ESTABLISHED, "established", "the tunnel is up: direct")));
  }

  /**
   * Returns a live status in which edge1 was last seen a minute before {@link #END} and one
   * manifest is invalid.
   */
  public static InMemoryAuthorityStatus liveStatus() {
    return new InMemoryAuthorityStatus(
        Map.of("edge1", END.minusSeconds(60)),
        List.of(Problem.error("a.yaml:1:1: is wrong", "fix it")),
        "5e1f0c3a9b7d2e46",
        List.of(new InMemoryAuthorityStatus.Authority("cloud1", "Up", true)));
  }

  /**
   * Returns a canned node reply to a diagnostic request. The path between edge1 and edge2 is
   * broken, and edge3 is unresponsive.
   */
  public static ApiResponse diagnosticsReply(DiagnosticsRequest request) {
    if (request instanceof DiagnosticsRequest.Health health
        && health.time() == DiagnosticsRequest.Health.Time.PAST) {
      return ApiResponse.ok(HealthModel.evaluate(health.recorded()));
    }
    if (request instanceof DiagnosticsRequest.Checks
        || request instanceof DiagnosticsRequest.Health) {
      return ApiResponse.ok(
          new ObservedFabric()
              .add("edge1", "edge1", Trait.CONNECTOR)
              .add("edge2", "edge2", Trait.EDGE, "edge1")
              .add("edge3", "edge3", Trait.EDGE, "edge1")
              .problem("edge1", PathHealth.HEALTHY, Problem.warning("traffic to edge3 is relayed"))
              .problem("edge2", PathHealth.DEGRADED, Problem.error("cni: no such directory"))
              .outdated("edge2")
              .recordVersion("edge1", "0.2.0")
              .recordVersion("edge3", "0.1.0")
              .source("edge3", NodeObservation.Source.NO_RESPONSE)
              .health());
    }
    Class<?> type =
        switch (request) {
          case DiagnosticsRequest.Explain _ -> ConnectivityExplanationReply.class;

          case DiagnosticsRequest.Service _ -> ServiceEndpointsReply.class;
          case DiagnosticsRequest.Resolve _ -> DnsResolveReply.class;
          default -> PingReply.class;
        };
    return ApiResponse.ok(Json.fromTree(Json.parse(responseText(request)).get("body"), type));
  }

  private static String responseText(DiagnosticsRequest request) {
    return switch (request) {
      case DiagnosticsRequest.Explain(var from, var to, _) -> explainReply(from, to);
      case DiagnosticsRequest.Service _ ->
"""
{"status":200,"body":{"service":"shop/till","from":"edge1","version":"1.42","podSource":"the runtime","notes":[],
 "ports":[{"at":"10.96.7.7:80/TCP","external":false,"rule":"site","more":0,"endpoints":[{"pod":"till-0","cluster":"","node":"edge2",
 "address":"10.244.2.7:8080","verdict":"chosen","why":"through a tunnel, round trip up to 4 ms","since":null}]}]}}
""";
      case DiagnosticsRequest.Resolve _ ->
"""
{"status":200,"body":{"from":"edge1","name":"till.shop.svc.global.","type":"A","rcode":"NOERROR","origin":"zone","podError":null,"rule":"nearest first",
 "records":[{"name":"till.shop.svc.global.","type":"A","value":"10.244.2.7","ttl":30}],"more":0,"notes":[],
 "endpoints":[{"pod":"till-0","cluster":"","node":"edge2","address":"10.244.2.7","verdict":"included","since":null,"why":"ready; in the same site"}]}}
""";

      default ->
          """
          {"status":200,"body":{"from":"edge1","to":"edge2","address":"10.244.2.254",
          "milliseconds":[12.5,-1.0,17.5]}}
          """;
    };
  }

  private static String explainReply(String from, String to) {
    if (to.equals("edge3")) {
      return """
      {"status":200,"body":{"from":"%1$s","to":"%2$s","subjects":["beijing/1","beijing/3"],"pending":[],"policy":null,"service":null,
      "broken":null,"paths":[{"from":"%1$s","to":"%2$s","links":[],"problem":null},
      {"from":"%2$s","to":"%1$s","links":[],"problem":"%2$s did not respond"}]}}
      """
          .formatted(from, to);
    }
    var link =
        "\"link\":\"path\",\"state\":\"failed\",\"message\":\"no path for 12 s\","
            + "\"records\":[],\"fix\":\"check that the node is running\"";
    return """
    {"status":200,"body":{"from":"%1$s","to":"%2$s","subjects":["beijing/1","beijing/2"],"pending":[],"policy":null,"service":null,
    "broken":{"from":"%1$s","to":"%2$s",%3$s},
    "paths":[{"from":"%1$s","to":"%2$s","links":[{%3$s}],"problem":null},
    {"from":"%2$s","to":"%1$s","links":[],"problem":"%2$s did not respond"}]}}
    """
        .formatted(from, to, link);
  }

  public AuditTrail trail() {
    return trail;
  }

  /** Records that edge1 drops pod traffic from minute 4 to minute 5. */
  public void blockTraffic(String cause) {
    var node = new EntityId(EntityKind.NODE, "beijing/uid-1");
    var tunnel = new EntityId(EntityKind.TUNNEL, "beijing/uid-1|beijing/uid-2");
    var levels = List.of(HealthChange.Level.DOWN, HealthChange.Level.HEALTHY);
    for (int i = 0; i < levels.size(); i++) {
      var level = levels.get(i);
      var own = new AuditFactChange("health", new AuditedStateFact.Health(cause, level, null));
      var end =
          new AuditFactChange(
              "health " + node.id(), new AuditedStateFact.Health(cause, level, node.id()));
      long second = 240 + 60L * i;
      trail.record(
          List.of(
              auditEvent(node, 2 + i, second, node.id(), "reported", "", own, null),
              auditEvent(tunnel, 3 + i, second, node.id(), "down", "", end, null)));
    }
  }

  /** Records the loss of the tunnel. */
  public void loseTunnel() {
    trail.record(List.of(tunnel(3, 180, TunnelHealth.LOST, "lost", "the tunnel has no path")));
  }

  private static List<String> members() {
    return List.of("beijing/uid-1", "beijing/uid-2");
  }

  private static AuditEvent fabric() {
    var fact =
        new AuditedStateFact.DeclaredFabricSettings(
            "beijing",
            List.of("10.244.0.0/16"),
            List.of("10.96.0.0/16"),
            List.of("cloud1"),
            List.of("203.0.113.2"));
    return named(EntityKind.FABRIC, "beijing", fact);
  }

  private static AuditEvent node(int number, String site) {
    var name = "edge" + number;
    var fact =
        new AuditedStateFact.DeclaredNodeAttributes(
            name, List.of("edge"), site, "", "", List.of("line"), List.of());
    return auditEvent(
        new EntityId(EntityKind.NODE, "beijing/uid-" + number),
        1,
        0,
        null,
        "declared",
        name + " added to the fabric",
        new AuditFactChange("desired", fact),
        name);
  }

  private static AuditEvent named(EntityKind kind, String id, AuditedStateFact fact) {
    return auditEvent(
        new EntityId(kind, id),
        1,
        0,
        null,
        "declared",
        "declared",
        new AuditFactChange("desired", fact),
        null);
  }

  private static AuditEvent tunnel(
      long sequence, long second, TunnelHealth health, String event, String description) {
    var reporter = "beijing/uid-1";
    return auditEvent(
        new EntityId(EntityKind.TUNNEL, "beijing/uid-1|beijing/uid-2"),
        sequence,
        second,
        reporter,
        event,
        description,
        new AuditFactChange(
            reporter,
            new AuditedStateFact.ReportedTunnelState(reporter, health, description, false)),
        null);
  }

  private static AuditEvent auditEvent(
      EntityId entity,
      long sequence,
      long second,
      @Nullable String reporter,
      String event,
      String description,
      AuditFactChange change,
      @Nullable String name) {
    var at = START.plusSeconds(second);
    var entry =
        new AuditHistoryEntry(
            entity,
            sequence,
            event,
            description,
            new HybridTimestamp(at.toEpochMilli(), 0),
            reporter == null ? null : at,
            at.plusSeconds(1),
            reporter,
            reporter == null ? null : CAUSE,
            "{\"event\":\"" + event + "\"}");
    return new AuditEvent(entry, List.of(change), name);
  }

  /** Returns a reply as a client parses it. */
  static JsonNode json(Object reply) {
    return new ObjectMapper().valueToTree(Json.parse(Json.write(reply)));
  }
}
