// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.node.NodeEntity;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Remembers the desired state that each entity has acknowledged, so that only changes are sent to
 * it. The cache is valid only while no other sender commands the entities. Not thread-safe.
 */
public final class AckedDesiredStateCache {
  private final Map<EntityId, Object> desired = new HashMap<>();

  /** The acknowledged sections of the large Communities, which have no entry in {@code desired}. */
  private final Map<EntityId, Map<Integer, Object>> sections = new HashMap<>();

  private final NavigableSet<EntityId> removedServices = new TreeSet<>();
  private final RoutingBacklog backlog = new RoutingBacklog();
  private IntentVersion version = IntentVersion.NONE;
  private LastRoutingInputs routed = LastRoutingInputs.NONE;

  /** The problems of the acknowledged nodes that wait for a host to join. */
  private final Map<EntityId, Problem> notJoined = new HashMap<>();

  /**
   * The inputs of the last routing pass. All its commands are acknowledged, except for those of the
   * pending objects and the backlog, so the next pass examines only these and the changed objects.
   */
  record LastRoutingInputs(
      IntentSnapshot intent,
      PersistentSortedMap<String, SortedSet<String>> backbone,
      FabricInventorySnapshot directory,
      IntentTranslationRun.ObjectNames pending) {
    static final LastRoutingInputs NONE =
        new LastRoutingInputs(
            IntentSnapshot.EMPTY,
            PersistentSortedMap.empty(),
            FabricInventorySnapshot.EMPTY,
            new IntentTranslationRun.ObjectNames());
  }

  public RoutingBacklog backlog() {
    return backlog;
  }

  LastRoutingInputs routed() {
    return routed;
  }

  void onRouted(LastRoutingInputs state) {
    routed = state;
  }

  /**
   * Clears the cache of acknowledged commands if the fabric's desired state (intent) has a
   * different version than this sender expects. A different version means that the entities may
   * have received commands from another sender.
   */
  public void resume(IntentVersion current) {
    if (!current.equals(version)) {
      clear();
      version = current;
    }
  }

  public void clear() {
    desired.clear();
    sections.clear();
    removedServices.clear();
    notJoined.clear();
    backlog.needsRefill = true;
  }

  /**
   * Retains the cache although the version has changed, because the only intent in between is the
   * one that this sender is about to route. Another sender has then sent the same commands.
   */
  public void follow(IntentVersion before, IntentVersion after) {
    if (version.equals(before)) {
      version = after;
    }
  }

  /**
   * Advances the expected revision of the desired state (intent) by the number of changes that this
   * sender has made, so that its own changes do not invalidate the cache.
   */
  public void advance(int changes) {
    version = new IntentVersion(version.epoch(), version.revision() + changes);
  }

  /**
   * Returns whether a command differs from the last command that the entity acknowledged. If so,
   * the cached acknowledgement is discarded, so that commands are sent to the entity until it
   * acknowledges one again.
   */
  boolean needsSending(EntityId to, EntityCommand command) {
    if (command instanceof ResourceCommand.SetMembers members) {
      desired.remove(to);
      var known = sections.computeIfAbsent(to, _ -> new HashMap<>());
      return known.computeIfPresent(
              members.section(), (_, old) -> old.equals(desired(members)) ? old : null)
          == null;
    }
    sections.remove(to);
    boolean changed = !desired(command).equals(desired.get(to));
    if (changed) {
      desired.remove(to);
      removedServices.remove(to);
      notJoined.remove(to);
    }
    return changed;
  }

  /**
   * Processes an entity's reply. A command that caused a problem is sent again in the next pass,
   * because a change of another object may solve the problem. The exception is a node without keys,
   * whose command changes when it gets them.
   */
  public void onReply(CommandEnvelope envelope, List<Problem> problems) {
    if (!problems.isEmpty()) {
      if (!(envelope.command() instanceof NodeCommand.SetDesiredState)
          || !problems.stream().allMatch(each -> each.code().equals(NodeEntity.NOT_JOINED))) {
        return;
      }
      notJoined.put(envelope.to(), problems.getFirst());
    }
    if (envelope.command() instanceof ResourceCommand.SetMembers members) {
      sections
          .computeIfAbsent(envelope.to(), _ -> new HashMap<>())
          .put(members.section(), desired(members));
      return;
    }
    desired.put(envelope.to(), desired(envelope.command()));
    if (envelope.command() instanceof ResourceCommand.Remove
        && envelope.to().kind() == EntityKind.SERVICE) {
      removedServices.add(envelope.to());
    }
  }

  /** Returns and forgets the Services that have acknowledged their removal, if there are enough. */
  public List<EntityId> takeRemovedServices(int least) {
    var taken = removedServices.size() < least ? List.<EntityId>of() : List.copyOf(removedServices);
    taken.forEach(removedServices::remove);
    taken.forEach(desired::remove);
    return taken;
  }

  /** Returns the problems of the commands that are not sent again. */
  public Collection<Problem> problems() {
    return List.copyOf(notJoined.values());
  }

  /** Returns the desired state that a command contains, without its intent version. */
  private static Object desired(EntityCommand command) {
    return switch (command) {
      case NodeCommand.SetDesiredState(_, var spec) -> spec;
      case ResourceCommand.SetDesiredState(_, var record) -> record;
      case ResourceCommand.SetMembers(_, _, var community, var mayAdd) ->
          List.of(community, mayAdd);
      default -> command.getClass();
    };
  }
}
