// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.model.HealthChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A piece of an entity's state in the audit log, such as a node's addresses or a tunnel's health.
 * Each such "fact" is valid from one event until a later event replaces it. Facts are stored as
 * JSON, so subtypes and fields may be added but never renamed or removed.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "fact")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "fabric", value = AuditFact.OfFabric.class),
    @JsonSubTypes.Type(name = "node", value = AuditFact.OfNode.class),
    @JsonSubTypes.Type(name = "allotted", value = AuditFact.NodeAllocation.class),
    @JsonSubTypes.Type(name = "problem", value = AuditFact.Problem.class),
    @JsonSubTypes.Type(name = "tunnel-end", value = AuditFact.TunnelEnd.class),
    @JsonSubTypes.Type(name = "community", value = AuditFact.OfCommunity.class),
    @JsonSubTypes.Type(name = "service", value = AuditFact.OfService.class)
})
public sealed interface AuditFact {
    /** The settings of the fabric. */
    record OfFabric(
            String cluster,
            List<String> clusterCidrs,
            List<String> serviceCidrs,
            List<String> connectors)
            implements AuditFact {}

    /**
     * The declaration of a node, with its roles, location and Communities.
     *
     * @param backbone the ids of the peers to which the node has tunnels for control traffic only,
     *     or null if an earlier release wrote this entry
     */
    record OfNode(
            String name,
            List<String> roles,
            String site,
            String zone,
            String region,
            List<String> communities,
            @Nullable List<String> backbone)
            implements AuditFact {}

    /** The fabric address and pod CIDRs that are allocated to a node. */
    record NodeAllocation(String fabricAddress, List<String> podCidrs) implements AuditFact {}

    /**
     * The reason why a node's request for addresses and keys was rejected, or the reported health
     * of a node or tunnel. Health shares this type because earlier releases, which read the same
     * tables during a rolling update, fail on an unknown type.
     *
     * @param health the reported health, or null for a rejected request
     * @param reporter the id of the node that reported a tunnel's health; otherwise null
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Problem(
            @JsonProperty("says") String message,
            HealthChange.@Nullable Level health,
            @Nullable String reporter)
            implements AuditFact {
        /** The health of a node whose agent is too old to report its health. */
        static final Problem NOT_REPORTED = new Problem("", HealthChange.Level.UNKNOWN, null);

        public Problem(String message) {
            this(message, null, null);
        }
    }

    /**
     * The state of a tunnel as reported by one of its two nodes.
     *
     * @param reporter the id ({@code cluster/uid}) of the reporting node
     * @param detail a description of the tunnel's path
     * @param undated whether it is unknown when the tunnel entered this state; this is the case if
     *     the node did not observe the change and the audit log has no earlier state
     */
    record TunnelEnd(String reporter, TunnelHealth health, String detail, boolean undated)
            implements AuditFact {
        public TunnelEnd(String reporter, TunnelHealth health, String detail) {
            this(reporter, health, detail, false);
        }
    }

    /** The declaration of a Community, with the ids of its member nodes. */
    record OfCommunity(List<String> members) implements AuditFact {}

    /** The declaration of a service. */
    record OfService(List<String> clusterIps, List<String> ports, int pods) implements AuditFact {}
}
