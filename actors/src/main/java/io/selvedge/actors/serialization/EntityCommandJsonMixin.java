// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.resource.ResourceCommand;

/**
 * Defines the JSON type names of entity commands. When the meaning of a command changes, it must
 * get a new name, because older releases would still apply the old meaning. For example, {@code
 * cluster.intend} listed all nodes, so the command that lists only changes is named {@code
 * cluster.intend-changes}.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "command")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "cluster.intend-changes", value = FabricCommand.Intend.class),
    @JsonSubTypes.Type(name = "cluster.allocate", value = FabricCommand.Allocate.class),
    @JsonSubTypes.Type(name = "cluster.found", value = FabricCommand.Found.class),
    @JsonSubTypes.Type(name = "cluster.prune", value = FabricCommand.Prune.class),
    @JsonSubTypes.Type(name = "cluster.fall-behind", value = FabricCommand.FallBehind.class),
    @JsonSubTypes.Type(name = "node.declare", value = NodeCommand.Declare.class),
    @JsonSubTypes.Type(name = "node.remove", value = NodeCommand.Remove.class),
    @JsonSubTypes.Type(name = "node.grant", value = NodeCommand.Grant.class),
    @JsonSubTypes.Type(name = "node.refuse", value = NodeCommand.Refuse.class),
    @JsonSubTypes.Type(name = "node.found", value = NodeCommand.Found.class),
    @JsonSubTypes.Type(name = "node.open", value = NodeCommand.Open.class),
    @JsonSubTypes.Type(name = "node.take", value = NodeCommand.Take.class),
    @JsonSubTypes.Type(name = "node.told", value = NodeCommand.AckTunnelReports.class),
    @JsonSubTypes.Type(name = "tunnel.hear", value = TunnelCommand.DeliverReports.class),
    @JsonSubTypes.Type(name = "named.declare", value = ResourceCommand.Declare.class),
    @JsonSubTypes.Type(name = "named.remove", value = ResourceCommand.Remove.class),
    @JsonSubTypes.Type(name = "named.found", value = ResourceCommand.Found.class),
    @JsonSubTypes.Type(name = "policy.stage", value = PolicyCommand.Stage.class),
    @JsonSubTypes.Type(name = "policy.commit", value = PolicyCommand.Commit.class),
    @JsonSubTypes.Type(name = "policy.audit", value = PolicyCommand.Audit.class),
    @JsonSubTypes.Type(name = "policy.found", value = PolicyCommand.Found.class)
})
interface EntityCommandJsonMixin {}
