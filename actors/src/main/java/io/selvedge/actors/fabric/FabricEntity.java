// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.Allocations;
import io.selvedge.actors.allocation.LostAllocation;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.FabricCommand.Allocate;
import io.selvedge.actors.command.FabricCommand.FallBehind;
import io.selvedge.actors.command.FabricCommand.Found;
import io.selvedge.actors.command.FabricCommand.Intend;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.DecisionBuilder;
import io.selvedge.actors.entity.Entity;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.MessageChunks;
import io.selvedge.actors.entity.Query;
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
 * The event-sourced entity that manages the fabric's membership and allocates addresses, pod CIDRs and keys to nodes. It is the only allocator and runs as a single sharded instance, so concurrent claims never receive the same resource.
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
    public Decision<FabricEvent> decide(FabricState state, FabricCommand command) {
        return switch (command) {
            case Intend intend -> new IntentIntake(signer, intend).decide(state);
            case Allocate allocate ->
                    state instanceof Founded founded
                            ? new Allocator(founded, allocate).decide()
                            : Decision.refused(("cannot allocate addresses for uid %s: the fabric has" + " not been created yet").formatted(allocate.uid()));
            case Found found -> found(state, found);
            case FallBehind behind -> fallBehind(state, behind);
        };
    }

    @Override
    public FabricState evolve(FabricState state, FabricEvent event) {
        return switch (state) {
            case Unborn _ when event instanceof Created(var cluster, var epoch, var prefix) ->
                    new Founded(
                            cluster,
                            new Allocations(prefix),
                            PublicationState.EMPTY.inEpoch(epoch));
            case Unborn _ ->
                    throw new IllegalArgumentException("corrupt journal: event precedes the creation of the fabric: " + event);
            case Founded founded -> evolve(founded, event);
        };
    }

    @Override
    public List<SignedRecord> standing(FabricState state) {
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
    public QueryResult query(FabricState state, Query<?> query) {
        return switch (query) {
            case NodeDirectory.Behind behind ->
                    state instanceof Founded founded
                            ? behind.of(founded, MessageChunks.SIZE)
                            : NodeDirectory.UNBORN;
            case KeyHolders.Of of ->
                    state instanceof Founded founded
                            ? of.in(founded)
                            : new KeyHolders(new TreeMap<>());
            default -> Entity.super.query(state, query);
        };
    }

    private static Founded evolve(Founded state, FabricEvent event) {
        var holdings = state.holdings();
        return switch (event) {
            case Created _ -> throw new IllegalArgumentException("corrupt journal: the fabric is created twice: " + event);
            case Intended(var revision, var digest, var fabric) ->
                    state.intended(revision, digest, fabric);
            case IntendedInPart(var revision) -> state.intended(revision, "", state.intent());
            case NodeAdmitted(var name, var uid, var revision) ->
                    state.with(name, new Member(uid, true, revision));
            case NodeDismissed(var name) -> dismissed(state, name);
            case Named(var entity) -> state.with(entity);
            case AddressGiven(var uid, var address) ->
                    state.with(holdings.withAddress(uid, address));
            case PodsGiven(var uid, var pods) ->
                    state.with(holdings.withPods(uid, List.of(pods), true));
            case PodsClaimed(var uid, var mandate, var pods) ->
                    state.with(holdings.claimed(uid, mandate, pods));
            case KeysClaimed(var uid, var keys) -> state.with(holdings.withKeys(uid, keys));
            case KeySpent(var key) -> state.with(holdings.withSpent(key));
            case EpochBegun(var epoch) -> state.with(state.published().inEpoch(epoch));
            case Recovered(var record) -> state.with(state.published().recovered(record));
            case Published(var record) -> state.with(state.published().with(record));
        };
    }

    private static Founded dismissed(Founded state, String name) {
        var member = state.members().get(name);
        if (member == null) {
            throw new IllegalArgumentException("corrupt journal: removal of a node that was never added: " + name);
        }
        return state.with(name, new Member(member.uid(), false, member.revision()))
                .with(state.holdings().withoutClaims(member.uid()));
    }

    /**
     * Recovers the Fabric entity's records that were found in the fabric. If the journal was lost, the fabric is recreated from its published settings. If the journal was restored from a backup, only the missing records are added.
     */
    private Decision<FabricEvent> found(FabricState state, Found found) {
        var step = new DecisionBuilder<FabricEvent, FabricState>(state, this::evolve);
        for (var record : found.records()) {
            record.statement()
                    .filter(_ -> record.header().writer().equals(signer.key()))
                    .ifPresent(said -> recover(step, record, said));
        }
        if (step.state() instanceof Founded founded && founded.published().isBehind()) {
            step.happen(new EpochBegun(founded.published().found() + 1));
        }
        return FabricPublisher.standingSettings(signer, step).decision();
    }

    private static void recover(
            DecisionBuilder<FabricEvent, FabricState> step,
            SignedRecord record,
            DecodedRecord said) {
        if (step.state() instanceof Unborn && said.payload() instanceof FabricSettings lost) {
            long epoch = record.version().epoch() + 1;
            step.happen(new Created(lost.cluster(), epoch, lost.fabricCidr()));
        }
        if (!(step.state() instanceof Founded founded)) {
            return;
        }
        if (said.payload() instanceof Revocation(var key, _, var holder)) {
            if (!founded.holdings().recordKeys().containsKey(key)) {
                step.happen(new KeySpent(key));
            }
            if (holder != null) {
                takeBack(step, founded.holdings(), holder.node().uid(), holder.fabricAddress());
            }
        } else if (founded.published().lacks(record)) {
            step.happen(new Recovered(record));
        }
    }

    private Decision<FabricEvent> fallBehind(FabricState state, FallBehind behind) {
        var step = new DecisionBuilder<FabricEvent, FabricState>(state, this::evolve);
        if (!(state instanceof Founded founded)) {
            return Decision.refused(
                    ("cannot recover the records of %s yet: the fabric's own records" + " have not been recovered")
                            .formatted(behind.entity()));
        }
        var entity = behind.entity();
        boolean isNamed =
                entity.kind() == EntityKind.COMMUNITY || entity.kind() == EntityKind.SERVICE;
        if (isNamed && !founded.named().containsKey(entity.toString())) {
            step.happen(new Named(entity));
        }
        if (behind.lost() != null) {
            takeBack(step, founded, behind.lost());
        }
        if (behind.version().epoch() >= founded.published().epoch()) {
            step.happen(new EpochBegun(behind.version().epoch() + 1));
        }
        return FabricPublisher.standingSettings(signer, step).decision();
    }

    /**
     * Restores a node's membership, addresses and keys from its recovered grant, except for any part that conflicts with the current state.
     */
    private static void takeBack(
            DecisionBuilder<FabricEvent, FabricState> step, Founded founded, LostAllocation lost) {
        var holdings = founded.holdings();
        String uid = lost.uid();
        if (!founded.members().containsKey(lost.name()) && !isUidOf(founded.members(), uid)) {
            step.happen(new NodeAdmitted(lost.name(), uid, founded.revision()));
        }
        takeBack(step, holdings, uid, lost.had().fabricAddress());
        for (var pods : Allocations.widest(lost.had().podCidrs())) {
            if (holdings.sharers(pods).isEmpty() && isOfPool(founded, pods)) {
                step.happen(new PodsGiven(uid, pods));
            }
        }
        if (!holdings.recordKeys().containsKey(lost.keys().recordKey())
                && !holdings.ikeKeys().containsKey(lost.keys().ikeKey())) {
            step.happen(new KeysClaimed(uid, lost.keys()));
        }
    }

    private static void takeBack(
            DecisionBuilder<FabricEvent, FabricState> step,
            Allocations holdings,
            String uid,
            IpAddress address) {
        if (!holdings.addresses().containsKey(uid)
                && !holdings.given().containsKey(address)
                && holdings.fabricCidr().contains(address)) {
            step.happen(new AddressGiven(uid, address));
        }
    }

    static boolean isUidOf(PSortedMap<String, Member> members, String uid) {
        return members.values().stream().anyMatch(member -> member.uid().equals(uid));
    }

    /**
     * Returns whether a pod CIDR is within a pod pool. If the pools are unknown because the journal was lost, every CIDR is assumed to be from a pool.
     */
    private static boolean isOfPool(Founded founded, Cidr pods) {
        var intent = founded.intent();
        return intent == null
                || intent.podPools().stream().anyMatch(pool -> pool.cidr().contains(pods));
    }
}
