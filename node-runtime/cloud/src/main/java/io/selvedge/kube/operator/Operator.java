// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.AgentPod;
import io.selvedge.kube.model.AgentRollingUpdate;
import io.selvedge.kube.model.JoinConfig;
import io.selvedge.kube.model.LiveKubeObjects;
import io.selvedge.kube.model.OperatorInputs;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.kube.model.OperatorPlan;
import io.selvedge.kube.resource.OperatorReconcileLoop;
import io.selvedge.kube.status.NodePollResult;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload.NodeGrant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles agent pods, invitations and Calico IPPools with the Fabric resource. No other part of
 * the fabric waits for the operator.
 */
public record Operator(ClusterObjects objects, Host host)
        implements OperatorReconcileLoop.DesiredStateSource {

    /** The cloud node on which the operator runs. */
    public interface Host {
        /** Returns whether this cloud node is the one that currently runs the operator. */
        boolean isLeader();

        /** Returns the current intent, or null if none has been accepted yet. */
        @Nullable Intent intent();

        /** Returns the current grants, by node name. */
        Map<String, NodeGrant> grants();

        /** Returns the pod CIDRs of the admitted clusters of the cluster set, by cluster name. */
        Map<String, SortedSet<Cidr>> admittedCidrs();

        /**
         * Returns the join configuration, with an invitation for each of the given edges that needs
         * one. Invitations are reused while they are valid.
         */
        JoinConfig joinConfig(List<String> edges) throws IOException;

        /**
         * Prepares edges that lost their keys in an uninstall to be invited again.
         *
         * @param fabricUid the UID of the Fabric object, which is new for each installation
         * @param running the nodes whose agent pod is running
         * @param withoutKeys the edges whose bare pod reports that the host is not enrolled
         */
        void recoverFromReinstall(String fabricUid, Set<String> running, Set<String> withoutKeys)
                throws IOException;

        /**
         * Polls all nodes over the fabric for their health, and blocks until the results are in.
         */
        Map<String, NodePollResult.NodeReport> pollNodes();

        /** Reports why the objects cannot be reconciled. Null clears the error. */
        void reportError(@Nullable String error);
    }

    /** Returns the reconcile loop, which runs until its thread is interrupted. */
    public Runnable loop(KubeApiConnectionConfig access) {
        return new OperatorReconcileLoop(access, this, objects.poolChanges());
    }

    @Override
    public @Nullable OperatorInputs facts() {
        var intent = host.intent();
        return intent == null || !isLeader()
                ? null
                : objects.facts(intent, host::grants, host.admittedCidrs());
    }

    @Override
    public boolean isLeader() {
        return host.isLeader();
    }

    @Override
    public OperatorPlan reconcile(OperatorInputs facts, LiveKubeObjects live) throws IOException {
        var bareEdges = facts.bareEdges().stream().map(NodeFacts::name).toList();
        var withoutKeys = live.nodesWithPod(AgentPod::lacksKeys);
        withoutKeys.retainAll(Set.copyOf(bareEdges));
        host.recoverFromReinstall(
                facts.uid(),
                live.nodesWithPod(pod -> pod.phase() == AgentPod.Phase.RUNNING),
                withoutKeys);
        var config = host.joinConfig(bareEdges);
        var pollCache = new ArrayList<Map<String, NodePollResult.NodeReport>>(1);
        return OperatorPlan.of(
                facts,
                config,
                live,
                node -> {
                    if (pollCache.isEmpty()) {
                        pollCache.add(host.pollNodes());
                    }
                    return health(
                            node,
                            facts.fabric().connectors().containsKey(node),
                            pollCache.getFirst());
                });
    }

    @Override
    public void reportError(@Nullable String error) {
        host.reportError(error);
    }

    /**
     * Classifies a node's health from the poll results. A connector is healthy if it reaches at
     * least half of all nodes, including every node that responded to the poll. It need not reach
     * all nodes, because in a large fabric some edge is always offline.
     */
    static AgentRollingUpdate.NodeHealth health(
            String node, boolean connector, Map<String, NodePollResult.NodeReport> all) {
        var report = all.get(node);
        if (report == null || !report.responded()) {
            return AgentRollingUpdate.NodeHealth.UNRESPONSIVE;
        }
        if (!report.upToDate()
                || (report.healthy() == 0 && all.size() > 1)
                || report.unreachable().stream()
                        .map(all::get)
                        .anyMatch(peer -> peer != null && peer.responded())) {
            return AgentRollingUpdate.NodeHealth.DEGRADED;
        }
        return report.unreachable().isEmpty() || (connector && 2 * report.healthy() >= all.size())
                ? AgentRollingUpdate.NodeHealth.HEALTHY
                : AgentRollingUpdate.NodeHealth.PEERS_OFFLINE;
    }
}
