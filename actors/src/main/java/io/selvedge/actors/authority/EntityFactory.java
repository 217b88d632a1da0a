// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.entity.EntityDefinition;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.fabric.FabricEntity;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.policy.PolicyEntity;
import io.selvedge.actors.resource.ClusterSetRecordEntity;
import io.selvedge.actors.resource.CommunityEntity;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.actors.resource.ServiceEntity;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEntity;
import io.selvedge.actors.tunnel.TunnelEntity;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;

/**
 * Creates the business logic of any entity of one fabric from the entity's id.
 *
 * @param signer signs with the authority's record key
 */
public record EntityFactory(String cluster, Signer signer) {
  private static final Bytes HMAC_KEY_LABEL = Bytes.utf8("selvedge: messages between entities");

  /**
   * Derives the HMAC key for messages between entities. Only a holder of the authority's private
   * record key can compute this key.
   */
  public Bytes hmacKey() {
    return Sha256.of(signer.sign(HMAC_KEY_LABEL));
  }

  public EntityDefinition<?, ?, ?> of(EntityId id) {
    return switch (id.kind()) {
      case FABRIC -> new EntityDefinition<>(new FabricEntity(signer), FabricCommand.class);
      case NODE ->
          new EntityDefinition<>(
              new NodeEntity(RecordSubjectId.parse(id.id()), signer), NodeCommand.class);
      case SITE -> new EntityDefinition<>(new SiteEntity(), SiteCommand.class);
      case TUNNEL -> new EntityDefinition<>(new TunnelEntity(), TunnelCommand.class);
      case COMMUNITY ->
          new EntityDefinition<>(
              new CommunityEntity(cluster, id.id(), signer), ResourceCommand.class);
      case MEMBERSHIP ->
          new EntityDefinition<>(
              new ClusterSetRecordEntity(cluster, id.id(), signer), ResourceCommand.class);
      case POLICY ->
          new EntityDefinition<>(new PolicyEntity(cluster, id, signer), PolicyCommand.class);
      case SERVICE ->
          new EntityDefinition<>(
              new ServiceEntity(cluster, id.id(), signer), ResourceCommand.class);
    };
  }
}
