// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.AllocationTable;
import io.selvedge.actors.allocation.RecoveredNodeAllocation;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.FabricCommand.Allocate;
import io.selvedge.actors.command.FabricCommand.FallBehind;
import io.selvedge.actors.command.FabricCommand.Found;
import io.selvedge.actors.command.FabricCommand.Intend;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.EntityDecision;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.QueryResult;
import io.selvedge.actors.fabric.FabricEvent.AddressGiven;
import io.selvedge.actors.fabric.FabricEvent.Created;
import io.selvedge.actors.fabric.FabricEvent.EpochBegun;
import io.selvedge.actors.fabric.FabricEvent.Intended;
import io.selvedge.actors.fabric.FabricEvent.IntendedInPart;
import io.selvedge.actors.fabric.FabricEvent.KeySpent;
import io.selvedge.actors.fabric.FabricEvent.KeysClaimed;
import io.selvedge.actors.fabric.FabricEvent.Named;
import io.selvedge.actors.fabric.FabricEvent.NodeAdmitted;
import io.selvedge.actors.fabric.FabricEvent.NodeDismissed;
import io.selvedge.actors.fabric.FabricEvent.PodsClaimed;
import io.selvedge.actors.fabric.FabricEvent.PodsGiven;
import io.selvedge.actors.fabric.FabricEvent.Published;
import io.selvedge.actors.fabric.FabricEvent.Recovered;
import io.selvedge.actors.fabric.FabricState.Founded;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.actors.fabric.FabricState.Unborn;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.model.Payload.Revocation;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.Signer;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.pcollections.PSortedMap;

/**
 * The event-sourced entity that manages the fabric's membership and allocates addresses, pod CIDRs
 * and keys to nodes. It is the only allocator and runs as a single sharded instance, so two nodes
 * never receive the same resource, even if they request it concurrently.
 */
public final class FabricEntity implements Entity<FabricCommand, FabricEvent, FabricState> {
    private final Signer signer;

    public FabricEntity(Signer signer) {
        this.signer = signer;
    }

    @Override
    public FabricState empty() {
        return new Unborn();
    }

    @Override
    public EntityDecision<FabricEvent> decide(FabricState state, FabricCommand command) {
        return switch (command) {
            case Intend intend -> new IntentApplier(signer, intend).decide(state);
            case Allocate allocate ->
                    state instanceof Founded founded
                            ? new NodeAllocator(founded, allocate).decide()
                            : EntityDecision.rejected(
                                    ("cannot allocate addresses for uid %s: the fabric has"
                                                    + " not been created yet")
                                            .formatted(allocate.uid()));
            case FabricCommand.Prune prune -> prune(state, prune);
            case Found recovered -> recoverRecords(state, recovered);
            case FallBehind stale -> recoverEntity(state, stale);
        };
    }

    @Override
    public FabricState evolve(FabricState state, FabricEvent event) {
        return switch (state) {
            case Unborn _ when event instanceof Created(var cluster, var epoch, var prefix) ->
                    new Founded(
                            cluster,
                            new AllocationTable(prefix),
                            PublicationState.EMPTY.inEpoch(epoch));
            case Unborn _ ->
                    throw new IllegalArgumentException(
                            "corrupt journal: event precedes the creation of the fabric: " + event);
            case Founded founded -> evolve(founded, event);
        };
    }

    @Override
    public List<SignedRecord> currentRecords(FabricState state) {
        return state instanceof Founded founded
                ? List.copyOf(founded.published().all())
                : List.of();
    }

    @Override
    public Optional<SignedRecord> published(FabricEvent event) {
        return event instanceof FabricEvent.Published(var record)
                ? Optional.of(record)
                : Optional.empty();
    }

    @Override
    public QueryResult query(FabricState state, EntityQuery<?> query) {
        return switch (query) {
            case FabricMemberIndex.PageQuery page ->
                    state instanceof Founded founded
                            ? page.of(founded, MessageChunks.MAX_BYTES)
                            : FabricMemberIndex.EMPTY;
            case KeyOwnerIndex.Of of ->
                    state instanceof Founded founded
                            ? of.in(founded)
                            : new KeyOwnerIndex(new TreeMap<>());
            default -> Entity.super.query(state, query);
        };
    }

    private static Founded evolve(Founded state, FabricEvent event) {
        var allocations = state.holdings();
        return switch (event) {
            case Created _ ->
                    throw new IllegalArgumentException(
                            "corrupt journal: the fabric is created twice: " + event);
            case Intended(var revision, var digest, var fabric) ->
                    state.withIntent(revision, digest, fabric);
            case IntendedInPart(var revision) -> state.withIntent(revision, "", state.intent());
            case NodeAdmitted(var name, var uid, var revision) ->
                    state.with(name, new Member(uid, true, revision));
            case NodeDismissed(var name) -> withNodeRemoved(state, name);
            case Named(var entity) -> state.with(entity);
            case FabricEvent.Pruned(var entities) -> state.without(entities);
            case AddressGiven(var uid, var address) ->
                    state.with(allocations.withAddress(uid, address));
            case PodsGiven(var uid, var pods) ->
                    state.with(allocations.withPods(uid, List.of(pods), true));
            case PodsClaimed(var uid, var version, var pods) ->
                    state.with(allocations.withClaims(uid, version, pods));
            case KeysClaimed(var uid, var keys) -> state.with(allocations.withKeys(uid, keys));
            case KeySpent(var key) -> state.with(allocations.withRevokedKey(key));
            case EpochBegun(var epoch) -> state.with(state.published().inEpoch(epoch));
            case Recovered(var record) -> state.with(state.published().recovered(record));
            case Published(var record) -> state.with(state.published().with(record));
        };
    }

    private static Founded withNodeRemoved(Founded state, String name) {
        var member = state.members().get(name);
        if (member == null) {
            throw new IllegalArgumentException(
                    "corrupt journal: removal of a node that was never added: " + name);
        }
        return state.with(name, new Member(member.uid(), false, member.revision()))
                .with(state.holdings().withoutClaims(member.uid()));
    }

    /**
     * Recovers the Fabric entity's records that were found in the fabric. If the journal was lost,
     * the fabric is recreated from its published settings. If the journal was restored from a
     * backup, only the missing records are added.
     */
    private EntityDecision<FabricEvent> recoverRecords(FabricState state, Found command) {
        var builder = new DecisionBuilder<FabricEvent, FabricState>(state, this::evolve);
        for (var record : command.records()) {
            record.decode()
                    .filter(_ -> record.header().writer().equals(signer.key()))
                    .ifPresent(decoded -> recover(builder, record, decoded));
        }
        if (builder.state() instanceof Founded founded && founded.published().isStale()) {
            builder.emit(new EpochBegun(founded.published().found() + 1));
        }
        return FabricPublisher.republishSettings(signer, builder).build();
    }

    private static void recover(
            DecisionBuilder<FabricEvent, FabricState> builder,
            SignedRecord record,
            DecodedRecord decoded) {
        if (builder.state() instanceof Unborn && decoded.payload() instanceof FabricSettings lost) {
            long epoch = record.version().epoch() + 1;
            builder.emit(new Created(lost.cluster(), epoch, lost.fabricCidr()));
        }
        if (!(builder.state() instanceof Founded founded)) {
            return;
        }
        if (decoded.payload() instanceof Revocation(var key, _, var holder)) {
            if (!founded.holdings().recordKeys().containsKey(key)) {
                builder.emit(new KeySpent(key));
            }
            if (holder != null) {
                restoreAllocation(
                        builder, founded.holdings(), holder.node().uid(), holder.fabricAddress());
            }
        } else if (founded.published().lacks(record)) {
            builder.emit(new Recovered(record));
        }
    }

    private EntityDecision<FabricEvent> prune(FabricState state, FabricCommand.Prune command) {
        var builder = new DecisionBuilder<FabricEvent, FabricState>(state, this::evolve);
        if (state instanceof Founded founded
                && command.version()
                        .equals(
                                new IntentVersion(
                                        founded.published().epoch(), founded.revision()))) {
            var listed =
                    command.entities().stream()
                            .filter(each -> founded.named().containsKey(each.toString()))
                            .toList();
            if (!listed.isEmpty()) {
                builder.emit(new FabricEvent.Pruned(listed));
            }
        }
        return builder.build();
    }

    private EntityDecision<FabricEvent> recoverEntity(FabricState state, FallBehind command) {
        var builder = new DecisionBuilder<FabricEvent, FabricState>(state, this::evolve);
        if (!(state instanceof Founded founded)) {
            return EntityDecision.rejected(
                    ("cannot recover the records of %s yet: the fabric's own records"
                                    + " have not been recovered")
                            .formatted(command.entity()));
        }
        var entity = command.entity();
        boolean isNamed =
                entity.kind() == EntityKind.COMMUNITY
                        || entity.kind() == EntityKind.SERVICE
                        || entity.kind() == EntityKind.MEMBERSHIP;
        if (isNamed && !founded.named().containsKey(entity.toString())) {
            builder.emit(new Named(entity));
        }
        if (command.lost() != null) {
            restoreAllocation(builder, founded, command.lost());
        }
        if (command.version().epoch() >= founded.published().epoch()) {
            builder.emit(new EpochBegun(command.version().epoch() + 1));
        }
        return FabricPublisher.republishSettings(signer, builder).build();
    }

    /**
     * Restores a node's membership, addresses and keys from its recovered grant, except for any
     * part that conflicts with the current state.
     */
    private static void restoreAllocation(
            DecisionBuilder<FabricEvent, FabricState> builder,
            Founded founded,
            RecoveredNodeAllocation lost) {
        var allocations = founded.holdings();
        String uid = lost.uid();
        if (!founded.members().containsKey(lost.name()) && !hasUid(founded.members(), uid)) {
            builder.emit(new NodeAdmitted(lost.name(), uid, founded.revision()));
        }
        restoreAllocation(builder, allocations, uid, lost.had().fabricAddress());
        for (var pods : Cidr.widest(lost.had().podCidrs())) {
            if (allocations.overlappingPods(pods).isEmpty() && isInPool(founded, pods)) {
                builder.emit(new PodsGiven(uid, pods));
            }
        }
        if (!allocations.recordKeys().containsKey(lost.keys().recordKey())
                && !allocations.ikeKeys().containsKey(lost.keys().ikeKey())) {
            builder.emit(new KeysClaimed(uid, lost.keys()));
        }
    }

    private static void restoreAllocation(
            DecisionBuilder<FabricEvent, FabricState> builder,
            AllocationTable allocations,
            String uid,
            IpAddress address) {
        if (!allocations.addresses().containsKey(uid)
                && !allocations.given().containsKey(address)
                && allocations.fabricCidr().contains(address)) {
            builder.emit(new AddressGiven(uid, address));
        }
    }

    static boolean hasUid(PSortedMap<String, Member> members, String uid) {
        return members.values().stream().anyMatch(member -> member.uid().equals(uid));
    }

    /**
     * Returns whether a pod CIDR is within a pod pool. If the pools are unknown because the journal
     * was lost, every CIDR is assumed to be from a pool.
     */
    private static boolean isInPool(Founded founded, Cidr pods) {
        var intent = founded.intent();
        return intent == null
                || intent.podPools().stream().anyMatch(pool -> pool.cidr().contains(pods));
    }
}
