// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;

import io.selvedge.actors.audit.AuditEventMapper.ReporterAndTimestamps;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.model.HealthChange;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.Report;
import io.selvedge.model.Report.TunnelStage;
import io.selvedge.model.TextFormatting;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts the events of a Node entity, including the node's own reports, to audit events. */
final class NodeAuditEventMapper {
  static final String DECLARATION_PART = "declaration";
  private static final String ALLOCATION_PART = "allocation";
  private static final String PROBLEM_PART = "problem";
  private static final int MAX_LISTED_COMMUNITIES = 5;

  /** The other reasons also occur while a change spreads through the fabric. */
  private static final String SUSPICIOUS_REJECTION =
      "(?s)(MALFORMED|BAD_SIGNATURE|WRONG_KEY|FULL):.*";

  private NodeAuditEventMapper() {}

  static AuditEventMapper read(EntityId node, NodeEvent event) {
    return switch (event) {
      case NodeEvent.Declared(var version, var spec) ->
          summarize(
                  "node %s declared %s, in %s"
                      .formatted(spec.node().name(), rolesAndSite(spec), communities(spec)))
              .causedByIntent(version, "declared in a manifest")
              .withChanges(new AuditFactChange(DECLARATION_PART, fact(spec)))
              .withName(spec.node().name());
      case NodeEvent.Removed(var version, var reason) ->
          summarize("node removed from the fabric")
              .causedByIntent(version, describe(reason))
              .withChanges(
                  new AuditFactChange(DECLARATION_PART, null),
                  new AuditFactChange(ALLOCATION_PART, null),
                  new AuditFactChange(PROBLEM_PART, null));
      case NodeEvent.Granted(_, var allocation) -> {
        var pods = TextFormatting.of(allocation.podCidrs());
        yield summarize(
                "allocated fabric address %s and pod CIDRs %s"
                    .formatted(allocation.fabricAddress(), pods))
            .withChanges(
                new AuditFactChange(
                    ALLOCATION_PART,
                    new AuditedStateFact.NodeAllocation(
                        allocation.fabricAddress().toString(), pods),
                    true),
                new AuditFactChange(PROBLEM_PART, null));
      }
      case NodeEvent.Refused(_, var problem) ->
          summarize(problem)
              .withChanges(
                  new AuditFactChange(
                      PROBLEM_PART, new AuditedStateFact.AllocationRejection(problem)));
      case NodeEvent.Recovered(var record) -> AuditEventMapper.recovered(record);
      case NodeEvent.Published(var record) -> AuditEventMapper.published(record);
      case NodeEvent.EpochOpened(var epoch, _, _) ->
          summarize("report numbering restarted in epoch %d".formatted(epoch));
      case NodeEvent.ReportsLost(var first, var last, var at, var hlc, var receivedAt) ->
          summarize("reports %d to %d of the node were lost".formatted(first.number(), last))
              .reportedBy(new ReporterAndTimestamps(node.id(), at, hlc, receivedAt));
      case NodeEvent.Reported it ->
          read(
              it.timestamped().report(),
              new ReporterAndTimestamps(
                  node.id(), it.timestamped().at(), it.timestamped().hlc(), it.receivedAt()));
      case NodeEvent.TunnelReportsAcked(var peer, var upTo) ->
          summarize(
              "reports about the tunnel to %s were journaled up to report %s"
                  .formatted(peer.uid(), upTo));
    };
  }

  private static AuditEventMapper read(Report report, ReporterAndTimestamps origin) {
    var summary = summarize(describe(report)).asEvent(eventName(report));
    if (report instanceof Report.Started(var version, _) && !version.isEmpty()) {
      var fact = new AuditedStateFact.AgentVersion(TextSanitizer.of(version));
      summary = summary.withChanges(new AuditFactChange(AuditFactChange.VERSION_PART, fact, true));
    }
    if (!(report instanceof Report.Health health)) {
      return summary.because(report.cause()).reportedBy(origin);
    }
    var read = summary.becauseOf(health.change(), origin);
    return health.peer() == null
        ? read.withChanges(AuditFactChange.ofHealth(null, health.change()))
        : read;
  }

  /** Gives routine reports their own names, so that queries can omit them. */
  private static String eventName(Report report) {
    return switch (report) {
      case Report.RecordRejected it when !it.cause().rule().matches(SUSPICIOUS_REJECTION) ->
          "record-ignored";
      case Report.Tunnel it
          when it.stage() == TunnelStage.PLANNED
              || it.stage() == TunnelStage.REKEYED
              || (it.stage() == TunnelStage.ESTABLISHED && it.cause().preexisting()) ->
          "tunnel-noted";
      case Report.Health it
          when it.peer() != null && it.change().cause().equals(HealthChange.FIRST_RESULT) ->
          "tunnel-noted";
      default -> AuditEventMapper.eventName(report);
    };
  }

  private static String describe(@Nullable RemovalReason reason) {
    return switch (reason) {
      case REVOKED -> "the node's keys were revoked";
      case UNDECLARED -> "the node's manifest was deleted";
      case null -> "the node's keys were revoked or its manifest was deleted";
    };
  }

  private static String describe(Report report) {
    return switch (report) {
      case Report.Started(var version, _) ->
          "node agent started" + (version.isEmpty() ? "" : " with version " + version);
      case Report.PlanChanged it ->
          "desired state changed: %d resources or peers added, %d removed"
              .formatted(it.added(), it.removed());
      case Report.Tunnel it ->
          withPeer(TunnelAuditEventMapper.describe(it.stage(), it.pathKind()), it.peer());
      case Report.Health it ->
          it.peer() == null
              ? "node is " + it.change().level()
              : withPeer(TunnelAuditEventMapper.describe(it.change().level()), it.peer());
      case Report.PlannedPeerRange it ->
          it.peers().isEmpty()
              ? "the node has no planned tunnels"
              : it.peers().stream()
                  .map(RecordSubjectId::uid)
                  .collect(Collectors.joining(", ", "the node has planned tunnels to ", ""));
      case Report.RecordRejected it ->
          it.times() == 1
              ? "rejected a record from " + it.from()
              : "rejected records from %s (%d times)".formatted(it.from(), it.times());
      case Report.DriftRepaired it ->
          "repaired configuration drift in "
              + it.driver()
              + (it.operations() == 1 ? "" : " (%d operations)".formatted(it.operations()));
      case Report.Fault it ->
          "component '%s' %s"
              .formatted(it.component(), it.resolved() ? "recovered from a fault" : "has a fault");
      case Report.LostReportsPlaceholder it ->
          switch (it.reason()) {
            case NO_ROOM ->
                "dropped %d reports because the outbox was full".formatted(it.numbers());
            case DISK ->
                "lost at least %d reports that were stored on the node's disk"
                    .formatted(it.numbers());
          };
      case Report.Unknown _ -> "received a report that requires a newer version of Selvedge";
    };
  }

  private static String withPeer(String text, RecordSubjectId peer) {
    return text + " (peer " + peer.uid() + ")";
  }

  private static String rolesAndSite(NodeSpec spec) {
    var roles = TextFormatting.join(" and ", spec.node().roles());
    return spec.node().site().equals(spec.node().name())
        ? "as " + roles
        : "as %s at site %s".formatted(roles, spec.node().site());
  }

  private static String communities(NodeSpec spec) {
    var names = spec.communities();
    if (names.size() <= 1) {
      return names.isEmpty() ? "no Community" : "Community " + names.first();
    }
    return names.size() > MAX_LISTED_COMMUNITIES
        ? names.size() + " Communities"
        : "Communities " + String.join(", ", names);
  }

  private static AuditedStateFact.DeclaredNodeAttributes fact(NodeSpec spec) {
    var node = spec.node();
    return new AuditedStateFact.DeclaredNodeAttributes(
        node.name(),
        TextFormatting.of(node.roles()),
        node.site(),
        node.zone(),
        node.region(),
        TextFormatting.of(spec.communities()),
        TextFormatting.of(spec.backbone()));
  }
}
