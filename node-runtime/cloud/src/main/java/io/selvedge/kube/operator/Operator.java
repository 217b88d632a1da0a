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
 * Reconciles agent pods, invitations and Calico IPPools with the Fabric resource. No other part of the fabric waits for the operator.
 */
public record Operator(ClusterObjects objects, Host host) implements ResourceLoop.Model {

    /**
     * The cloud node on which the operator runs.
     */
    public interface Host {
        /**
         * Returns whether this cloud node is the one that currently runs the operator.
         */
        boolean isOnDuty();

        /**
         * Returns the current intent, or null if none has been accepted yet.
         */
        @Nullable Intent wanted();

        /**
         * Returns the current grants, by node name.
         */
        Map<String, NodeGrant> grants();

        /**
         * Returns the join configuration, with an invitation for each of the given edges that needs one. Invitations are reused while they are valid.
         */
        JoinConfig welcome(List<String> edges) throws IOException;

        /**
         * Polls all nodes over the fabric for their health, and blocks until the results are in.
         */
        Map<String, NodePollResult.Told> ask();

        /**
         * Reports why the objects cannot be reconciled. Null clears the error.
         */
        void trouble(@Nullable String why);
    }

    /**
     * Returns the reconcile loop, which runs until its thread is interrupted.
     */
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
     * Classifies a node's health from the poll results. In a large fabric some edge is always offline, so a connector is healthy if it reaches most nodes, including all that respond.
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
