// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.actors.allocation.AllocationClaim;
import io.selvedge.actors.allocation.LostAllocation;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.Version;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** What a Cluster is asked. */
public sealed interface FabricCommand extends EntityCommand {
    @Override
    default EntityKind kind() {
        return EntityKind.CLUSTER;
    }

    /**
     * What changes in the fabric with an intent, or with a portion of it.
     *
     * @param digest tells intents apart
     * @param basis the revision that counted when this was compared with the directory: what was
     *     compared before others changed something comes too late
     * @param whole whether the intent counts as soon as this is taken in; if not, more follows
     * @param admitted nodes that are wanted and were not: uids by name, empty where the manifest
     *     has none
     * @param dismissed names of nodes that are wanted no more
     * @param named Communities and services that were never seen before
     * @param taken the {@link io.selvedge.actors.fabric.FabricPrefixes} that the authority's host
     *     reaches already; only read when the fabric is created
     * @param chance 32 random bytes, for what is made up: prefix, uids, keys
     */
    record Intend(
            String digest,
            long basis,
            boolean whole,
            FabricIntent fabric,
            SortedMap<String, String> admitted,
            SortedSet<String> dismissed,
            SortedSet<EntityId> named,
            SortedSet<Cidr> taken,
            Bytes chance)
            implements FabricCommand {
        public Intend {
            admitted = Collections.unmodifiableSortedMap(new TreeMap<>(admitted));
            dismissed = Collections.unmodifiableSortedSet(new TreeSet<>(dismissed));
            named = Collections.unmodifiableSortedSet(new TreeSet<>(named));
            taken = Collections.unmodifiableSortedSet(new TreeSet<>(taken));
        }

        /** Without its chance, of which keys are made. */
        @Override
        public String toString() {
            return "Intend[%s, %s, %s, %s, %s]"
                    .formatted(digest, fabric, admitted, dismissed, named);
        }
    }

    /**
     * A node asks for what is to be its own; it hears what it is given, each time it asks.
     *
     * @param mandate under which the node was wanted so; of two claims the later one counts
     */
    record Allocate(String uid, IntentVersion mandate, AllocationClaim claim)
            implements FabricCommand {}

    /** The fabric holds records of this entity. */
    record Found(List<SignedRecord> records) implements FabricCommand {
        public Found {
            records = List.copyOf(records);
        }
    }

    /**
     * The fabric holds records of an entity that its journal lost.
     *
     * @param version the highest of them
     * @param lost what a node had, if that was found
     */
    record FallBehind(EntityId entity, Version version, @Nullable LostAllocation lost)
            implements FabricCommand {}
}
