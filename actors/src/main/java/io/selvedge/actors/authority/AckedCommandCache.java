// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.fabric.FabricMemberIndex;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Subject;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the desired state that each entity has acknowledged, so that only changes are sent to
 * it. The cache is valid only while no other sender commands the entities. Not thread-safe.
 */
public final class AckedCommandCache {
    private final Map<EntityId, Object> desired = new HashMap<>();
    private IntentVersion version = IntentVersion.NONE;
    private @Nullable RoutedServices routedServices;

    /**
     * The services of the last routing pass. Their commands are acknowledged, except for those of
     * the pending services, so the next pass needs to examine only these and the changed services.
     *
     * @param nodes the ids of the fabric's current nodes, by node name
     * @param named the {@link FabricMemberIndex#named} entries of the directory
     */
    record RoutedServices(
            PersistentSortedMap<String, ServiceIntent> parts,
            Map<String, Subject> nodes,
            Map<String, EntityId> named,
            Set<String> pending) {}

    /** Returns the parts that may need a command, or null if all must be examined. */
    @Nullable SortedSet<String> unsettledServices(
            PersistentSortedMap<String, ServiceIntent> parts,
            Map<String, Subject> nodes,
            Map<String, EntityId> named) {
        if (routedServices == null
                || !routedServices.nodes().equals(nodes)
                || !routedServices.named().equals(named)) {
            return null;
        }
        var names = new TreeSet<>(parts.changedKeys(routedServices.parts()));
        names.addAll(routedServices.pending());
        return names;
    }

    /** Notes that a directory differs from an earlier directory only by some added entities. */
    public void onDirectoryExtended(
            FabricMemberIndex before, FabricMemberIndex after, Set<EntityId> added) {
        var routed = routedServices;
        if (routed != null && routed.named().equals(before.named())) {
            added.stream()
                    .filter(entity -> entity.kind() == EntityKind.SERVICE)
                    .forEach(entity -> routed.pending().add(entity.id()));
            routedServices =
                    new RoutedServices(
                            routed.parts(), routed.nodes(), after.named(), routed.pending());
        }
    }

    void onRouted(RoutedServices services) {
        routedServices = services;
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
        routedServices = null;
    }

    /**
     * Advances the expected revision of the desired state (intent) by the number of changes that
     * this sender has made, so that its own changes do not invalidate the cache.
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
        boolean changed = !desired(command).equals(desired.get(to));
        if (changed) {
            desired.remove(to);
        }
        return changed;
    }

    public void acknowledge(CommandEnvelope envelope) {
        desired.put(envelope.to(), desired(envelope.command()));
    }

    /** Returns the desired state that a command contains, without its intent version. */
    private static Object desired(EntityCommand command) {
        return switch (command) {
            case NodeCommand.Declare(_, var spec) -> spec;
            case ResourceCommand.Declare(_, var record) -> record;
            default -> command.getClass();
        };
    }
}
