// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.allocation.NodeAddressAllocation;
import io.selvedge.actors.allocation.NodeAddressAllocationTable;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.command.FabricCommand.Allocate;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricEvent.AddressAllocated;
import io.selvedge.actors.fabric.FabricEvent.KeysRegistered;
import io.selvedge.actors.fabric.FabricEvent.PodCidrAllocated;
import io.selvedge.actors.fabric.FabricEvent.PodCidrsClaimed;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent.PodPool;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordSubjectId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Handles a node's request (claim) for a fabric address, pod CIDRs and keys on behalf of the Fabric
 * entity. A request is either granted completely or rejected with a reason. A request that is
 * repeated after a crash or a lost reply gets the same allocation.
 */
final class NodeAddressAllocator {
  /**
   * The host number of the first fabric address that is allocated to a node. Lower addresses are
   * reserved for manual use.
   */
  private static final long FIRST_ADDRESS = 10;

  private final Initialized state;
  private final NodeAddressAllocationTable allocations;
  private final String uid;
  private final IntentVersion version;
  private final NodeAllocationRequest claim;
  private final List<FabricEvent> events = new ArrayList<>();

  NodeAddressAllocator(Initialized state, Allocate allocate) {
    this.state = state;
    this.allocations = state.allocations();
    this.uid = allocate.uid();
    this.version = allocate.intentVersion();
    this.claim = allocate.claim();
  }

  EntityCommandResult<FabricEvent> decide() {
    var member = state.members().get(claim.name());
    if (member == null || !matchesClaim(member) || isSuperseded()) {
      return EntityCommandResult.nothing();
    }
    var problem = findConflict();
    var address = allocations.addresses().get(uid);
    if (problem == null && address == null) {
      address = allocations.nextAddress(FIRST_ADDRESS);
      if (address == null) {
        problem =
            Problem.error(
                "node %s cannot get a fabric address because %s is exhausted"
                    .formatted(claim.name(), allocations.fabricCidr()),
                "create a new fabric to add more nodes");
      } else {
        events.add(new AddressAllocated(uid, address));
      }
    }
    if (problem != null || address == null) {
      return refuse(Objects.requireNonNull(problem));
    }
    return grant(address);
  }

  private EntityCommandResult<FabricEvent> refuse(Problem problem) {
    return answer(
        List.of(), new NodeCommand.RejectAllocation(claim, problem.aboutNode(claim.name())));
  }

  private boolean matchesClaim(Member member) {
    return member.declared() && member.uid().equals(uid) && member.revision() == claim.admitted();
  }

  /**
   * Returns whether this allocation request is outdated and must be ignored. It is outdated if the
   * node has since made a newer request, or if it was made before the journal was restored from a
   * backup. After a restore, each node sends a new request once the allocations made since the
   * backup have been recovered.
   */
  private boolean isSuperseded() {
    return version.epoch() < state.published().epoch()
        || version.isBefore(allocations.claims().getOrDefault(uid, IntentVersion.NONE));
  }

  private EntityCommandResult<FabricEvent> grant(IpAddress address) {
    var pods = claim.podCidrs().isEmpty() ? fromPools() : fromManifest();
    if (pods == null) {
      var problem =
          Problem.error(
              "node %s cannot get a pod CIDR because all pod pools are exhausted"
                  .formatted(claim.name()),
              "add a pool to spec.podPools of the Fabric");
      return refuse(problem);
    }
    var keys = claim.keys();
    if (keys != null && !uid.equals(allocations.recordKeys().get(keys.recordKey()))) {
      events.add(new KeysRegistered(uid, keys));
    } else if (keys != null && !uid.equals(allocations.ikeKeys().get(keys.ikeKey()))) {
      events.add(new KeysRegistered(uid, keys));
    }
    return answer(
        events, new NodeCommand.ConfirmAllocation(claim, new NodeAddressAllocation(address, pods)));
  }

  private @Nullable Problem findConflict() {
    var keys = claim.keys();
    if (keys != null && isKeyOfAnother(keys)) {
      return Problem.error(
          "node %s is registered with a key that belongs to a different host"
              .formatted(claim.name()),
          "register unique keys for it");
    }
    for (var cidr : Cidr.widest(claim.podCidrs())) {
      for (var overlap : allocations.overlappingPods(cidr).entrySet()) {
        if (!overlap.getValue().uid().equals(uid)) {
          return Problem.error(
              "pod CIDR %s of node %s overlaps %s of node %s"
                  .formatted(cidr, claim.name(), overlap.getKey(), nameOf(overlap)),
              "choose a pod CIDR that is not in use");
        }
        if (overlap.getValue().fromPool() && !overlap.getKey().contains(cidr)) {
          return Problem.error(
              "pod CIDR %s of node %s is wider than its allocated pod CIDR %s"
                  .formatted(cidr, claim.name(), overlap.getKey()),
              "specify the allocated CIDR or a CIDR that does not overlap it");
        }
      }
    }
    return null;
  }

  private boolean isKeyOfAnother(NodeKeys keys) {
    return !allocations.recordKeys().getOrDefault(keys.recordKey(), uid).equals(uid)
        || !allocations.ikeKeys().getOrDefault(keys.ikeKey(), uid).equals(uid);
  }

  private String nameOf(Map.Entry<Cidr, NodeAddressAllocationTable.PodCidrOwner> overlap) {
    String owner = overlap.getValue().uid();
    return state.members().entrySet().stream()
        .filter(member -> member.getValue().uid().equals(owner))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(owner);
  }

  /**
   * Allocates the pod CIDRs in the node's manifest. Pod CIDRs that the node got from a pool remain
   * allocated to it.
   */
  private SortedSet<Cidr> fromManifest() {
    var own = allocations.podsOf(uid, true);
    var requested = Cidr.widest(claim.podCidrs());
    requested.removeIf(cidr -> cidr.isWithin(own));
    if (!requested.equals(allocations.podsOf(uid, false))) {
      events.add(new PodCidrsClaimed(uid, version, requested));
    }
    return claim.podCidrs();
  }

  /**
   * Allocates one pod CIDR for each IP family that has a pod pool. Returns null if the pools of a
   * family are exhausted.
   */
  private @Nullable SortedSet<Cidr> fromPools() {
    if (!allocations.podsOf(uid, false).isEmpty()) {
      events.add(new PodCidrsClaimed(uid, version, new TreeSet<>()));
    }
    var pods = allocations.podsOf(uid, true);
    if (!claim.edge() || state.intent() == null) {
      return pods;
    }
    for (boolean isV6 : new boolean[] {false, true}) {
      var pools =
          state.intent().podPools().stream().filter(pool -> pool.cidr().isV6() == isV6).toList();
      if (!pools.isEmpty() && pods.stream().noneMatch(cidr -> cidr.isV6() == isV6)) {
        var next = next(pools);
        if (next == null) {
          return null;
        }
        events.add(new PodCidrAllocated(uid, next));
        pods.add(next);
      }
    }
    return pods;
  }

  private @Nullable Cidr next(List<PodPool> pools) {
    for (var pool : pools) {
      var next = allocations.nextPods(pool.cidr(), pool.maskSize());
      if (next != null) {
        return next;
      }
    }
    return null;
  }

  private EntityCommandResult<FabricEvent> answer(List<FabricEvent> decided, NodeCommand answer) {
    var node = new RecordSubjectId(state.cluster(), uid).toString();
    var problems =
        answer instanceof NodeCommand.RejectAllocation(_, var why)
            ? List.of(why)
            : List.<Problem>of();
    return new EntityCommandResult<>(decided, List.of(new CommandEnvelope(node, answer)), problems);
  }
}
