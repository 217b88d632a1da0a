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
 * What entities have confirmed of what is wanted of them, so that each hears of changes alone. Good
 * for as long as nobody else commands them. Owned by one thread.
 */
public final class AckedCommands {
    private final Map<EntityId, Object> wanted = new HashMap<>();
    private IntentVersion mandate = IntentVersion.NONE;

    /** Forgets all, unless the mandate is the one that was left. */
    public void resume(IntentVersion current) {
        if (!current.equals(mandate)) {
            forget();
            mandate = current;
        }
    }

    public void forget() {
        wanted.clear();
    }

    /** The mandate after so many changes of one's own. */
    public void advance(int changes) {
        mandate = new IntentVersion(mandate.epoch(), mandate.revision() + changes);
    }

    /** Who is told news has confirmed nothing until it answers. */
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

    /** In whose name ever. */
    private static Object wanted(EntityCommand command) {
        return switch (command) {
            case NodeCommand.Declare(_, var spec) -> spec;
            case ResourceCommand.Declare(_, var record) -> record;
            default -> command.getClass();
        };
    }
}
