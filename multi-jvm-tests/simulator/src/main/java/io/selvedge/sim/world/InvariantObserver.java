// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.model.Bytes;
import io.selvedge.node.core.NodeEffect;
import io.selvedge.plan.Plan;
import io.selvedge.plan.service.ServiceFacts;
import io.selvedge.replication.node.FabricEffect;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.View;
import java.util.List;

/** Who watches a world, and throws {@link InvariantViolation} when it sees what must not be. */
public interface InvariantObserver {
    InvariantObserver NOBODY = new InvariantObserver() {};

    /** The process of the node has begun, with what rested on its disk. */
    default void opened(SimNode node) {}

    /** What the node had on its disk is gone, or some of it. */
    default void lostDisk(SimNode node) {}

    /** The authority has decided. */
    default void decided() {}

    /** Records rest on the node's disk. */
    default void stored(SimNode node, List<SignedRecord> records) {}

    default void forgetting(SimNode node, List<SignedRecord> records) {}

    default void believed(SimNode node, View view) {}

    default void planned(SimNode node, Plan plan) {}

    /** The node's machine holds the plan, or says so. */
    default void reached(SimNode node, Plan plan) {}

    /** The node has looked at the paths of the plan that it keeps, and done what was to be done. */
    default void looked(SimNode node, Plan kept) {}

    /** The node has brought its service rules to what it was told. */
    default void served(SimNode node, NodeEffect.KeepServices told) {}

    /** The node answers names by these facts, having been told that. */
    default void named(SimNode node, NodeEffect.KeepServices told, ServiceFacts facts) {}

    /** A datagram of one node led to something at another. */
    default void received(SimNode at, int from, List<FabricEffect> effects) {}

    /** The node is about to send a datagram of gossip. */
    default void sent(SimNode node, Bytes datagram) {}

    /** After every event. */
    default void happened() {}
}
