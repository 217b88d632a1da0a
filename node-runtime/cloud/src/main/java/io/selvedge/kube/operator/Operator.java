// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.selvedge.kube.client.ApiAccess;
import io.selvedge.kube.model.AgentRollingUpdate;
import io.selvedge.kube.model.ClusterFacts;
import io.selvedge.kube.model.ClusterFacts.NodeFacts;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.kube.model.LiveObjects;
import io.selvedge.kube.model.OperatorPlan;
import io.selvedge.kube.resource.ResourceLoop;
import io.selvedge.kube.status.NodePollResult;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps pods, invitations and IPPools as the Fabric wants them (K2). Nothing of the fabric waits
 * for it.
 */
public record Operator(ClusterObjects objects, Host host) implements ResourceLoop.Model {

    /** The cloud node that it lives on. */
    public interface Host {
        /** Whether it is this node's turn, and no other's. */
        boolean isOnDuty();

        /** Null before any counts. */
        @Nullable Intent wanted();

        /** By the names of their nodes. */
        Map<String, NodeGrant> grants();

        /**
         * With invitations for those of these edges that need one; the same ones while they stand.
         */
        JoinConfig welcome(List<String> edges) throws IOException;

        /** Asks all nodes over the fabric, and waits for them. */
        Map<String, NodePollResult.Told> ask();

        /** Hears why objects are not as wanted, or null. */
        void trouble(@Nullable String why);
    }

    /** Runs until it is interrupted. */
    public Runnable on(ApiAccess access) {
        return new ResourceLoop(access, this, objects.pools());
    }

    @Override
    public @Nullable ClusterFacts facts() {
        var intent = host.wanted();
        return intent == null || !isOnDuty() ? null : objects.facts(intent, host::grants);
    }

    @Override
    public boolean isOnDuty() {
        return host.isOnDuty();
    }

    @Override
    public OperatorPlan round(ClusterFacts facts, LiveObjects live) throws IOException {
        var welcome = host.welcome(facts.bareEdges().stream().map(NodeFacts::name).toList());
        var asked = new ArrayList<Map<String, NodePollResult.Told>>(1);
        return OperatorPlan.of(
                facts,
                welcome,
                live,
                node -> {
                    if (asked.isEmpty()) {
                        asked.add(host.ask());
                    }
                    return word(
                            node, facts.fabric().connectors().containsKey(node), asked.getFirst());
                });
    }

    @Override
    public void trouble(@Nullable String why) {
        host.trouble(why);
    }

    /**
     * Some edge of a large fabric is always off: a connector has to carry to most, and to all that
     * answer.
     */
    static AgentRollingUpdate.Word word(
            String node, boolean connector, Map<String, NodePollResult.Told> all) {
        var told = all.get(node);
        if (told == null || !told.answers()) {
            return AgentRollingUpdate.Word.NONE;
        }
        if (!told.current()
                || (told.carrying() == 0 && all.size() > 1)
                || told.silent().stream()
                        .map(all::get)
                        .anyMatch(peer -> peer != null && peer.answers())) {
            return AgentRollingUpdate.Word.AILS;
        }
        return told.silent().isEmpty() || (connector && 2 * told.carrying() >= all.size())
                ? AgentRollingUpdate.Word.CARRIES
                : AgentRollingUpdate.Word.CARRIES_TO_LIVING;
    }
}
