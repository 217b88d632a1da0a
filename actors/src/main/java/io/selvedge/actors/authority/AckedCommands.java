// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.resource.ResourceCommand;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the desired state that each entity has acknowledged, so that only changes are sent to
 * it. The cache is valid only while no other sender commands the entities. Not thread-safe.
 */
public final class AckedCommands {
    private final Map<EntityId, Object> desired = new HashMap<>();
    private IntentVersion version = IntentVersion.NONE;

    /**
     * Clears the cache unless the current intent version is the version that this sender last saw.
     */
    public void resume(IntentVersion current) {
        if (!current.equals(version)) {
            clear();
            version = current;
        }
    }

    public void clear() {
        desired.clear();
    }

    /** Advances the expected intent revision by the number of changes that this sender has made. */
    public void advance(int changes) {
        version = new IntentVersion(version.epoch(), version.revision() + changes);
    }

    /**
     * Returns whether a command differs from the entity's last acknowledged command. If so, the old
     * acknowledgement is discarded until the entity replies.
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
