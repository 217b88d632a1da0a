// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import io.selvedge.actors.authority.MemoryAuthority.Journaled;
import io.selvedge.actors.backup.Row;
import io.selvedge.actors.backup.Rows;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.persistence.EntityNames;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes through the rows of a backup and appends an event that starts a new authority epoch. Without the new epoch, commands that were in progress during the backup would be handled again before their original results have been recovered from the fabric.
 */
public final class NewEpoch implements Rows {
    /**
     * The manifest suffixes of the events that start an epoch. Suffixes also match manifests that use an old name of the event interface.
     */
    private static final List<String> BEGINNINGS =
            Stream.of(FabricEvent.Created.class, FabricEvent.EpochBegun.class)
                    .map(event -> "$" + event.getSimpleName())
                    .toList();

    private final Rows backup;
    private final EventRows events;
    private final Instant now;
    private Row.@Nullable Event last;
    private long epoch;
    private boolean ended;

    public NewEpoch(Rows backup, EventRows events, Instant now) {
        this.backup = backup;
        this.events = events;
        this.now = now;
    }

    @Override
    public @Nullable Row next() throws IOException {
        var row = ended ? null : backup.next();
        ended = row == null;
        if (row instanceof Row.Event event && isOfCluster(event)) {
            notice(event);
        }
        return row == null ? begun() : row;
    }

    private static boolean isOfCluster(Row.Event row) {
        return row.entity().startsWith(EntityNames.prefix(EntityKind.CLUSTER));
    }

    private void notice(Row.Event row) {
        last = row;
        if (BEGINNINGS.stream().anyMatch(row.content().manifest()::endsWith)) {
            epoch =
                    switch (events.journaled(row).event()) {
                        case FabricEvent.Created created -> created.epoch();
                        case FabricEvent.EpochBegun begun -> begun.epoch();
                        default -> epoch;
                    };
        }
    }

    private @Nullable Row begun() {
        var cluster = last;
        last = null;
        return cluster == null
                ? null
                : events.row(
                        new Journaled(
                                EntityNames.of(cluster.entity()),
                                new FabricEvent.EpochBegun(epoch + 1)),
                        cluster.number() + 1,
                        now,
                        "import");
    }
}
