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
 * Remembers the desired state that each entity has acknowledged, so that only changes are sent to it. The cache is valid only while no other sender commands the entities. Not thread-safe.
 */
public final class AckedCommands {
    private final Map<EntityId, Object> wanted = new HashMap<>();
    private IntentVersion mandate = IntentVersion.NONE;

    /**
     * Clears the cache unless the current intent version is the version that this sender last saw.
     */
    public void resume(IntentVersion current) {
        if (!current.equals(mandate)) {
            forget();
            mandate = current;
        }
    }

    public void forget() {
        wanted.clear();
    }

    /**
     * Advances the expected intent revision by the number of changes that this sender has made.
     */
    public void advance(int changes) {
        mandate = new IntentVersion(mandate.epoch(), mandate.revision() + changes);
    }

    /**
     * Returns whether a command differs from the entity's last acknowledged command. If so, the old acknowledgement is discarded until the entity replies.
     */
    boolean isNews(EntityId to, EntityCommand command) {
        boolean news = !wanted(command).equals(wanted.get(to));
        if (news) {
            wanted.remove(to);
        }
        return news;
    }

    public void confirm(CommandEnvelope envelope) {
        wanted.put(envelope.to(), wanted(envelope.command()));
    }

    /**
     * Returns the desired state that a command contains, without its intent version.
     */
    private static Object wanted(EntityCommand command) {
        return switch (command) {
            case NodeCommand.Declare(_, var spec) -> spec;
            case ResourceCommand.Declare(_, var record) -> record;
            default -> command.getClass();
        };
    }
}
