// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent.FabricIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordKey;
import io.selvedge.replication.record.SignedRecord;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/** What a Cluster decided, once and for ever. Cases and fields are only ever added. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "created", value = FabricEvent.Created.class),
    @JsonSubTypes.Type(name = "intended", value = FabricEvent.Intended.class),
    @JsonSubTypes.Type(name = "intended-in-part", value = FabricEvent.IntendedInPart.class),
    @JsonSubTypes.Type(name = "node-admitted", value = FabricEvent.NodeAdmitted.class),
    @JsonSubTypes.Type(name = "node-dismissed", value = FabricEvent.NodeDismissed.class),
    @JsonSubTypes.Type(name = "named", value = FabricEvent.Named.class),
    @JsonSubTypes.Type(name = "address-given", value = FabricEvent.AddressGiven.class),
    @JsonSubTypes.Type(name = "pods-given", value = FabricEvent.PodsGiven.class),
    @JsonSubTypes.Type(name = "pods-claimed", value = FabricEvent.PodsClaimed.class),
    @JsonSubTypes.Type(name = "keys-claimed", value = FabricEvent.KeysClaimed.class),
    @JsonSubTypes.Type(name = "key-spent", value = FabricEvent.KeySpent.class),
    @JsonSubTypes.Type(name = "epoch-begun", value = FabricEvent.EpochBegun.class),
    @JsonSubTypes.Type(name = "recovered", value = FabricEvent.Recovered.class),
    @JsonSubTypes.Type(name = "published", value = FabricEvent.Published.class)
})
public sealed interface FabricEvent {
    /** The fabric began. Its prefix was chosen. */
    record Created(String cluster, long epoch, Cidr fabricCidr) implements FabricEvent {}

    /** An intent is the one that counts. */
    record Intended(long revision, String digest, FabricIntent fabric) implements FabricEvent {}

    /** Who is wanted changes, and goes on changing: no intent counts until the next one does. */
    record IntendedInPart(long revision) implements FabricEvent {}

    /** A node is wanted. Its name keeps the uid, also when the node vanishes and comes back. */
    record NodeAdmitted(String name, String uid, long revision) implements FabricEvent {}

    /** A node is wanted no more: pod CIDRs of its manifest are free, what it was given is not. */
    record NodeDismissed(String name) implements FabricEvent {}

    /** A Community or a service was seen for the first time. */
    record Named(EntityId entity) implements FabricEvent {}

    /** A node got the fabric address that nobody else gets, ever. */
    record AddressGiven(String uid, IpAddress address) implements FabricEvent {}

    /** A node got, from a pool, the pod CIDR that nobody else gets, ever. */
    record PodsGiven(String uid, Cidr podCidr) implements FabricEvent {}

    /** A node has the pod CIDRs of its manifest, instead of those that it had so before. */
    record PodsClaimed(String uid, IntentVersion mandate, SortedSet<Cidr> podCidrs)
            implements FabricEvent {
        public PodsClaimed {
            podCidrs = Collections.unmodifiableSortedSet(new TreeSet<>(podCidrs));
        }
    }

    /** Keys are a node's, for ever. */
    record KeysClaimed(String uid, NodeKeys keys) implements FabricEvent {}

    /** A revoked key, of a node that nobody knows any more, is for nobody. */
    record KeySpent(RecordKey key) implements FabricEvent {}

    /** Whatever is published from now on is above all that was published before. */
    record EpochBegun(long epoch) implements FabricEvent {}

    /** The fabric gave a record back that a restored journal had lost. */
    record Recovered(SignedRecord record) implements FabricEvent {}

    record Published(SignedRecord record) implements FabricEvent {}
}
