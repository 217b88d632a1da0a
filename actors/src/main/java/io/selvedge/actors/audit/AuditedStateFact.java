// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.model.HealthChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A piece of an entity's state in the audit log, such as a node's addresses or a tunnel's health.
 * Each such "fact" is valid from one event until a later event replaces it. Facts are stored as
 * JSON.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "fact")
@JsonSubTypes({
  @JsonSubTypes.Type(name = "fabric", value = AuditedStateFact.DeclaredFabricSettings.class),
  @JsonSubTypes.Type(name = "node", value = AuditedStateFact.DeclaredNodeAttributes.class),
  @JsonSubTypes.Type(name = "allocation", value = AuditedStateFact.NodeAllocation.class),
  @JsonSubTypes.Type(name = "rejection", value = AuditedStateFact.AllocationRejection.class),
  @JsonSubTypes.Type(name = "health", value = AuditedStateFact.Health.class),
  @JsonSubTypes.Type(name = "version", value = AuditedStateFact.AgentVersion.class),
  @JsonSubTypes.Type(name = "offline", value = AuditedStateFact.Offline.class),
  @JsonSubTypes.Type(name = "tunnel-end", value = AuditedStateFact.ReportedTunnelState.class),
  @JsonSubTypes.Type(name = "community", value = AuditedStateFact.CommunityDeclaration.class),
  @JsonSubTypes.Type(name = "service", value = AuditedStateFact.DeclaredService.class)
})
public sealed interface AuditedStateFact {
  /**
   * The settings of the fabric.
   *
   * @param connectorAddresses the host names of each connector, or else its public addresses
   */
  record DeclaredFabricSettings(
      String cluster,
      List<String> clusterCidrs,
      List<String> serviceCidrs,
      List<String> connectors,
      List<String> connectorAddresses)
      implements AuditedStateFact {}

  /**
   * The declaration of a node, with its roles, location and Communities.
   *
   * @param backbone the ids of the peers to which the node has tunnels for control traffic only
   */
  record DeclaredNodeAttributes(
      String name,
      List<String> roles,
      String site,
      String zone,
      String region,
      List<String> communities,
      List<String> backbone)
      implements AuditedStateFact {}

  /** The fabric address and pod CIDRs that are allocated to a node. */
  record NodeAllocation(String fabricAddress, List<String> podCidrs) implements AuditedStateFact {}

  /** The reason why a node's request for addresses and keys was rejected. */
  record AllocationRejection(String message) implements AuditedStateFact {}

  /**
   * The reported health of a node or tunnel.
   *
   * @param reporter the id of the node that reported a tunnel's health; null for a node's health
   */
  record Health(String cause, HealthChange.Level health, @Nullable String reporter)
      implements AuditedStateFact {}

  /**
   * The state of a tunnel as reported by one of its two nodes.
   *
   * @param reporter the id ({@code cluster/uid}) of the reporting node
   * @param detail a description of the tunnel's path
   * @param undated whether it is unknown when the tunnel entered this state; this is the case if
   *     the node did not observe the change and the audit log has no earlier state
   */
  record ReportedTunnelState(String reporter, TunnelHealth health, String detail, boolean undated)
      implements AuditedStateFact {}

  /**
   * The declaration of a Community.
   *
   * @param members the ids of the member nodes; empty for a large Community, whose members are the
   *     nodes that declare it
   */
  record CommunityDeclaration(List<String> members) implements AuditedStateFact {}

  /** The version with which a node's agent has started. */
  record AgentVersion(String version) implements AuditedStateFact {}

  /** The outage of a node, which belongs to the entity of its site. */
  record Offline(String node) implements AuditedStateFact {}

  /** The declaration of a service. */
  record DeclaredService(List<String> clusterIps, List<String> ports, int pods)
      implements AuditedStateFact {}
}
