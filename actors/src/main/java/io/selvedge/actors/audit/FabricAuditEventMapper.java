// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;

import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.RecordType;
import io.selvedge.model.TextFormatting;
import java.util.List;

/** Converts the events of the Fabric entity to audit events. */
final class FabricAuditEventMapper {
  private FabricAuditEventMapper() {}

  static AuditEventMapper read(FabricEvent event) {
    return switch (event) {
      case FabricEvent.Created(var cluster, _, var cidr) ->
          summarize("fabric %s created with fabric CIDR %s".formatted(cluster, cidr));
      case FabricEvent.IntentAccepted(var revision, var digest, var fabric) ->
          summarize("intent revision %d accepted (digest %s)".formatted(revision, digest))
              .withChanges(new AuditFactChange("settings", fact(fabric), true));
      case FabricEvent.IntentPartAccepted(var revision) ->
          summarize(
              "intent revision %d accepted as one part of a large change".formatted(revision));
      case FabricEvent.NodeAdded(var name, var uid, _) ->
          summarize("node %s (uid %s) added to the fabric".formatted(name, uid));
      case FabricEvent.NodeRemoved(var name) ->
          summarize("node " + name + " removed from the fabric");
      case FabricEvent.ResourceAdded(var entity) ->
          summarize(
              "%s %s seen for the first time"
                  .formatted(PersistenceIds.kind(entity.kind()), entity.id()));
      case FabricEvent.ResourcesPruned(var entities) ->
          summarize("%d removed Services dropped from the directory".formatted(entities.size()));
      case FabricEvent.AddressAllocated(var uid, var address) ->
          summarize("node %s was allocated fabric address %s".formatted(uid, address));
      case FabricEvent.PodCidrAllocated(var uid, var cidr) ->
          summarize("node %s was allocated pod CIDR %s from a pod pool".formatted(uid, cidr));
      case FabricEvent.PodCidrsClaimed(var uid, var version, var cidrs) ->
          summarize("node %s claimed pod CIDRs %s".formatted(uid, TextFormatting.of(cidrs)))
              .causedByIntent(version, "declared in a manifest");
      case FabricEvent.KeysRegistered(var uid, _) ->
          summarize("keys of node " + uid + " registered");
      case FabricEvent.KeyBlocked(var key) ->
          summarize("revoked key " + key + " blocked from reuse");
      case FabricEvent.EpochStarted(var epoch) ->
          summarize("authority epoch %d started".formatted(epoch));
      case FabricEvent.RolloutChanged(var stage, var summary) ->
          summarize(summary).asEvent("rollout-" + stage);
      case FabricEvent.Recovered(var record) -> AuditEventMapper.recovered(record);
      case FabricEvent.Published(var record)
          when record.type().equals(RecordType.FABRIC_SETTINGS) ->
          summarize("new settings of the fabric are in effect").asEvent("settings-changed");
      case FabricEvent.Published(var record) -> AuditEventMapper.published(record);
    };
  }

  private static AuditedStateFact.DeclaredFabricSettings fact(FabricIntent fabric) {
    return new AuditedStateFact.DeclaredFabricSettings(
        fabric.cluster(),
        TextFormatting.of(fabric.clusterCidrs()),
        TextFormatting.of(fabric.serviceCidrs()),
        List.copyOf(fabric.connectors().keySet()),
        fabric.connectors().entrySet().stream()
            .map(each ->
                fabric
                    .ports()
                    .hosts()
                    .getOrDefault(each.getKey(), TextFormatting.of(each.getValue())))
            .flatMap(List::stream)
            .toList());
  }
}
