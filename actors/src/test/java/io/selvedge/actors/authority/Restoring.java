// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.authority.Authority.Wish;
import io.selvedge.actors.authority.MemoryAuthority.Faults;
import io.selvedge.actors.authority.MemoryAuthority.Journaled;
import io.selvedge.actors.fabric.NodeDirectory;
import io.selvedge.replication.record.SignedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * A test scenario in which an authority makes further changes after its last backup and is then restored from that backup.
 */
public final class Restoring {
    private final Rehearsal rehearsal;
    private final List<Journaled> backup;
    private final List<SignedRecord> held;
    private final Wish last;

    public Restoring(long seed) {
        var random = new Random(seed);
        rehearsal = new Rehearsal(random);
        rehearsal.fulfil(Wishes.draw(random).wish(), Faults.NONE);
        backup = rehearsal.authority.history();
        rehearsal.fulfil(Wishes.draw(random).wish(), Faults.NONE);
        last = Wishes.draw(random).wish();
        rehearsal.fulfil(last, Faults.NONE);
        held = Rehearsal.records(rehearsal.authority.history());
    }

    public List<Journaled> backup() {
        return backup;
    }

    /**
     * Restores the authority from the given events. Asserts that the epoch increases, that no record version decreases and that all allocations are unique.
     */
    public void goOnFrom(List<Journaled> restored) {
        long before = epoch();
        rehearsal.restore(restored);
        rehearsal.find(rehearsal.authority.writers(), Published.newest(held), Faults.NONE);
        rehearsal.fulfil(last, Faults.NONE);
        assertThat(epoch()).isGreaterThan(before);
        var after = rehearsal.authority.history();
        var more = Rehearsal.records(after.subList(restored.size(), after.size()));
        Published.assertNothingRegresses(held, more);
        var all = new ArrayList<>(held);
        all.addAll(more);
        Published.assertNoTwoShare(Published.alive(all));
    }

    private long epoch() {
        return rehearsal.authority.directory().map(NodeDirectory::mandate).orElseThrow().epoch();
    }
}
