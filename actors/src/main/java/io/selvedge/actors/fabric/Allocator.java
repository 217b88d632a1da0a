// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.Allocation;
import io.selvedge.actors.allocation.AllocationClaim;
import io.selvedge.actors.allocation.Allocations;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.FabricCommand.Allocate;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.Decision;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricEvent.AddressGiven;
import io.selvedge.actors.fabric.FabricEvent.KeysClaimed;
import io.selvedge.actors.fabric.FabricEvent.PodsClaimed;
import io.selvedge.actors.fabric.FabricEvent.PodsGiven;
import io.selvedge.actors.fabric.FabricState.Founded;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles a node's claim for a fabric address, pod CIDRs and keys on behalf of the Fabric entity. A claim is either granted completely or rejected with a reason. A claim that is repeated after a crash or a lost reply gets the same allocation.
 */
final class Allocator {
    /**
     * The host number of the first fabric address that is allocated to a node. Lower addresses are reserved for manual use.
     */
    private static final long FIRST_ADDRESS = 10;

    private final Founded state;
    private final Allocations holdings;
    private final String uid;
    private final IntentVersion mandate;
    private final AllocationClaim claim;
    private final List<FabricEvent> events = new ArrayList<>();

    Allocator(Founded state, Allocate allocate) {
        this.state = state;
        this.holdings = state.holdings();
        this.uid = allocate.uid();
        this.mandate = allocate.mandate();
        this.claim = allocate.claim();
    }

    Decision<FabricEvent> decide() {
        var member = state.members().get(claim.name());
        if (member == null || !isOf(member) || isOvertaken()) {
            return Decision.nothing();
        }
        String problem = takenByOthers();
        var address = holdings.addresses().get(uid);
        if (problem == null && address == null) {
            address = holdings.nextAddress(FIRST_ADDRESS);
            if (address == null) {
                problem =
                        ("node %s cannot get a fabric address because %s is" + " exhausted; create a new fabric to add more nodes")
                                .formatted(claim.name(), holdings.fabricCidr());
            } else {
                events.add(new AddressGiven(uid, address));
            }
        }
        if (problem != null || address == null) {
            return answer(List.of(), new NodeCommand.Refuse(claim, String.valueOf(problem)));
        }
        return allot(address);
    }

    private boolean isOf(Member member) {
        return member.wanted() && member.uid().equals(uid) && member.revision() == claim.admitted();
    }

    /**
     * Returns whether a later claim or a later epoch supersedes this claim. After a backup is restored, each node is declared again and sends a new claim, once the allocations made since the backup have been recovered from the fabric.
     */
    private boolean isOvertaken() {
        return mandate.epoch() < state.published().epoch()
                || mandate.isBefore(holdings.claims().getOrDefault(uid, IntentVersion.NONE));
    }

    private Decision<FabricEvent> allot(IpAddress address) {
        var pods = claim.podCidrs().isEmpty() ? fromPools() : claimed();
        if (pods == null) {
            String problem =
                    ("node %s cannot get a pod CIDR because all pod pools are" + " exhausted; add a pool to spec.podPools of the Fabric")
                            .formatted(claim.name());
            return answer(List.of(), new NodeCommand.Refuse(claim, problem));
        }
        var keys = claim.keys();
        if (keys != null && !uid.equals(holdings.recordKeys().get(keys.recordKey()))) {
            events.add(new KeysClaimed(uid, keys));
        } else if (keys != null && !uid.equals(holdings.ikeKeys().get(keys.ikeKey()))) {
            events.add(new KeysClaimed(uid, keys));
        }
        return answer(events, new NodeCommand.Grant(claim, new Allocation(address, pods)));
    }

    private @Nullable String takenByOthers() {
        var keys = claim.keys();
        if (keys != null && isKeyOfAnother(keys)) {
            return ("node %s is registered with a key that belongs to a different host;" + " register unique keys for it")
                    .formatted(claim.name());
        }
        for (var cidr : Allocations.widest(claim.podCidrs())) {
            for (var sharer : holdings.sharers(cidr).entrySet()) {
                if (!sharer.getValue().uid().equals(uid)) {
                    return ("pod CIDR %s of node %s overlaps %s of node %s; choose a pod" + " CIDR that is not in use")
                            .formatted(cidr, claim.name(), sharer.getKey(), nameOf(sharer));
                }
                if (sharer.getValue().forEver() && !sharer.getKey().contains(cidr)) {
                    return ("pod CIDR %s of node %s is wider than its allocated pod CIDR" + " %s; specify the allocated CIDR or a CIDR that does not" + " overlap it")
                            .formatted(cidr, claim.name(), sharer.getKey());
                }
            }
        }
        return null;
    }

    private boolean isKeyOfAnother(NodeKeys keys) {
        return !holdings.recordKeys().getOrDefault(keys.recordKey(), uid).equals(uid)
                || !holdings.ikeKeys().getOrDefault(keys.ikeKey(), uid).equals(uid);
    }

    private String nameOf(Map.Entry<Cidr, Allocations.Pods> sharer) {
        String holder = sharer.getValue().uid();
        return state.members().entrySet().stream()
                .filter(member -> member.getValue().uid().equals(holder))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(holder);
    }

    /**
     * Allocates the pod CIDRs in the node's manifest. Pod CIDRs that the node got from a pool remain allocated to it.
     */
    private SortedSet<Cidr> claimed() {
        var own = holdings.podsOf(uid, true);
        var wanted = new TreeSet<>(Allocations.widest(claim.podCidrs()));
        wanted.removeIf(cidr -> own.stream().anyMatch(given -> given.contains(cidr)));
        if (!wanted.equals(holdings.podsOf(uid, false))) {
            events.add(new PodsClaimed(uid, mandate, wanted));
        }
        return claim.podCidrs();
    }

    /**
     * Allocates one pod CIDR for each IP family that has a pod pool. Returns null if the pools of a family are exhausted.
     */
    private @Nullable SortedSet<Cidr> fromPools() {
        if (!holdings.podsOf(uid, false).isEmpty()) {
            events.add(new PodsClaimed(uid, mandate, new TreeSet<>()));
        }
        var pods = holdings.podsOf(uid, true);
        if (!claim.edge() || state.intent() == null) {
            return pods;
        }
        for (boolean isV6 : new boolean[] {false, true}) {
            var pools =
                    state.intent().podPools().stream()
                            .filter(pool -> pool.cidr().isV6() == isV6)
                            .toList();
            if (!pools.isEmpty() && pods.stream().noneMatch(cidr -> cidr.isV6() == isV6)) {
                var next = next(pools);
                if (next == null) {
                    return null;
                }
                events.add(new PodsGiven(uid, next));
                pods.add(next);
            }
        }
        return pods;
    }

    private @Nullable Cidr next(List<PodPool> pools) {
        for (var pool : pools) {
            var next = holdings.nextPods(pool.cidr(), pool.maskSize());
            if (next != null) {
                return next;
            }
        }
        return null;
    }

    private Decision<FabricEvent> answer(List<FabricEvent> decided, NodeCommand answer) {
        var node = new Subject(state.cluster(), uid).toString();
        var problems =
                answer instanceof NodeCommand.Refuse(_, var why) ? List.of(why) : List.<String>of();
        return new Decision<>(decided, List.of(new CommandEnvelope(node, answer)), problems);
    }
}
