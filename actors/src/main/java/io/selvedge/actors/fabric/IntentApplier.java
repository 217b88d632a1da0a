// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import io.selvedge.actors.command.FabricCommand.ApplyIntent;
import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EntityCommandResultBuilder;
import io.selvedge.actors.fabric.FabricEvent.Created;
import io.selvedge.actors.fabric.FabricEvent.EpochStarted;
import io.selvedge.actors.fabric.FabricEvent.IntentAccepted;
import io.selvedge.actors.fabric.FabricEvent.IntentPartAccepted;
import io.selvedge.actors.fabric.FabricEvent.NodeAdded;
import io.selvedge.actors.fabric.FabricEvent.NodeRemoved;
import io.selvedge.actors.fabric.FabricEvent.ResourceAdded;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.actors.fabric.FabricState.Uninitialized;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.Sha256;
import io.selvedge.replication.record.Signer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies an intent to the Fabric entity: creates the fabric if necessary, validates the settings,
 * and then adds and removes nodes.
 */
final class IntentApplier {
  private static final long FIRST_EPOCH = 1;
  private static final int UID_SIZE = 32;

  private final Signer signer;
  private final ApplyIntent command;

  IntentApplier(Signer signer, ApplyIntent command) {
    this.signer = signer;
    this.command = command;
  }

  EntityCommandResult<FabricEvent> decide(FabricState state) {
    var builder =
        new EntityCommandResultBuilder<FabricEvent, FabricState>(
            state, new FabricEntity(signer)::evolve);
    if (state instanceof Uninitialized && !create(builder)) {
      return builder.build();
    }
    if (builder.state() instanceof Initialized initialized) {
      var validationError = validationError(initialized);
      if (validationError != null) {
        builder.warn(validationError);
        return builder.build();
      }
      applyChanges(builder, initialized);
      if (command.complete()) {
        FabricRecordPublisher.settings(signer, builder);
      }
    }
    return builder.build();
  }

  private boolean create(EntityCommandResultBuilder<FabricEvent, FabricState> builder) {
    var requested = command.fabric().fabricCidr();
    if (requested != null) {
      if (requested.overlapsAny(otherCidrs())) {
        builder.warn(
            Problem.error(
                "spec.fabricCIDR %s overlaps a cluster CIDR, service CIDR or pod pool"
                    .formatted(requested),
                "choose a different range for spec.fabricCIDR"));
        return false;
      }
      builder.emit(new Created(command.fabric().cluster(), FIRST_EPOCH, requested));
      return true;
    }
    var taken = otherCidrs();
    taken.addAll(command.routedCidrs());
    var free =
        FabricCidrCandidates.all().stream().filter(prefix -> !prefix.overlapsAny(taken)).toList();
    if (free.isEmpty()) {
      builder.warn(
          Problem.error(
              "cannot choose a fabric CIDR because every /16 of 100.64.0.0/10 overlaps a cluster"
                  + " CIDR, service CIDR, pod pool or local route",
              "free one of these prefixes or set spec.fabricCIDR"));
      return false;
    }
    int choice = Math.floorMod(command.randomBytes().longAt(0), free.size());
    builder.emit(new Created(command.fabric().cluster(), FIRST_EPOCH, free.get(choice)));
    return true;
  }

  private @Nullable Problem validationError(Initialized state) {
    String requested = command.fabric().cluster();
    if (!requested.equals(state.cluster())) {
      return Problem.error(
          "the Fabric is named %s, but this authority manages fabric %s"
              .formatted(requested, state.cluster()),
          "restore the original name, or start a new authority with a new state directory");
    }
    if (!command.digest().equals(state.digest()) && command.baseRevision() != state.revision()) {
      return Problem.error(
          "the intent is based on revision %d, but the current revision is %d"
              .formatted(command.baseRevision(), state.revision()),
          "read the intent again");
    }
    var prefix = state.allocations().fabricCidr();
    var requestedCidr = command.fabric().fabricCidr();
    if (requestedCidr != null && !requestedCidr.equals(prefix)) {
      return Problem.error(
          "spec.fabricCIDR is %s, but the fabric was created with %s, which cannot be changed"
              .formatted(requestedCidr, prefix),
          "restore the original value, or start a new authority with a new state directory");
    }
    if (prefix.overlapsAny(otherCidrs())) {
      return Problem.error(
          "a cluster CIDR, service CIDR or pod pool overlaps the fabric CIDR %s".formatted(prefix),
          "choose a range that does not overlap it");
    }
    return null;
  }

  private SortedSet<Cidr> otherCidrs() {
    var otherCidrs = new TreeSet<>(command.fabric().clusterCidrs());
    otherCidrs.addAll(command.fabric().serviceCidrs());
    command.fabric().podPools().forEach(pool -> otherCidrs.add(pool.cidr()));
    return otherCidrs;
  }

  private void applyChanges(
      EntityCommandResultBuilder<FabricEvent, FabricState> builder, Initialized before) {
    if (before.published().isStale()) {
      builder.emit(new EpochStarted(before.published().recoveredEpoch() + 1));
    }
    long revision = before.revision() + 1;
    var changes = new ArrayList<FabricEvent>();
    for (var name : command.removedNodes()) {
      var known = before.members().get(name);
      if (known != null && known.declared()) {
        changes.add(new NodeRemoved(name));
      }
    }
    changes.addAll(admissions(builder, before, revision));
    for (var entity : command.resources()) {
      if (!before.resources().containsKey(entity.toString())) {
        changes.add(new ResourceAdded(entity));
      }
    }
    if (!command.complete() && !changes.isEmpty()) {
      builder.emit(new IntentPartAccepted(revision));
    }
    changes.forEach(builder::emit);
    if (command.complete() && (!changes.isEmpty() || !command.digest().equals(before.digest()))) {
      builder.emit(new IntentAccepted(revision, command.digest(), command.fabric()));
    }
  }

  private List<FabricEvent> admissions(
      EntityCommandResultBuilder<FabricEvent, FabricState> builder,
      Initialized before,
      long revision) {
    var taken = new HashSet<String>();
    if (!before.members().keySet().containsAll(command.addedNodes().keySet())) {
      before.members().values().forEach(member -> taken.add(member.uid()));
    }
    var admissions = new ArrayList<FabricEvent>();
    command
        .addedNodes()
        .forEach((name, requested) -> {
          var known = before.members().get(name);
          if (known == null && taken.contains(requested)) {
            builder.warn(
                Problem.error(
                        "node %s has uid %s, which was already used under a different name"
                            .formatted(name, requested),
                        "assign a unique uid")
                    .aboutNode(name));
          } else if (known == null) {
            String uid = requested.isEmpty() ? newUid(name, taken) : requested;
            taken.add(uid);
            admissions.add(new NodeAdded(name, uid, revision));
          } else if (!known.declared()) {
            admissions.add(new NodeAdded(name, known.uid(), revision));
          }
        });
    return admissions;
  }

  private String newUid(String name, Set<String> taken) {
    String uid;
    int attempt = 0;
    do {
      uid = deriveBytes("uid " + attempt++ + " " + name).hex().substring(0, UID_SIZE);
    } while (taken.contains(uid));
    return uid;
  }

  /**
   * Derives 32 bytes for the given purpose from the command's random bytes. The result is
   * unpredictable without those bytes.
   */
  private Bytes deriveBytes(String purpose) {
    return Sha256.of(Bytes.utf8(command.randomBytes().hex() + purpose));
  }
}
