// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.testing.SmallFabric;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ChangeLogTest {
    private final SmallFabric fabric = new SmallFabric("127.0.90.0/24", 3);
    private final AtomicLong now = new AtomicLong(1_000);
    private final ChangeLog log = new ChangeLog(now::get);

    @Test
    void attributesViewUpdatesWithinWindowToChange() {
        var first = fabric.view();
        log.updateView(first);
        log.recordProgress("one", null);
        log.recordProgress("one", "one");
        log.recordProgress("two", "one");
        fabric.setCommunityMembers(1, 2);
        log.updateView(fabric.view());
        log.recordProgress("two", "two");
        now.addAndGet(ChangeLog.SETTLE_TIME.toNanos() - 1);
        fabric.setCommunityMembers(1);
        var lastViewOfChange = fabric.view();
        log.updateView(lastViewOfChange);
        now.addAndGet(1);
        fabric.setCommunityMembers(2);
        log.updateView(fabric.view());

        assertThat(log.changes()).extracting(ChangeLog.Change::id).containsExactly("one", "two");
        var two = log.changes().getLast();
        assertThat(two.at()).isEqualTo(1_000);
        assertThat(two.before()).isEqualTo(first);
        assertThat(two.after())
                .as("later view updates are not part of the change")
                .isEqualTo(lastViewOfChange);
        assertThat(log.changes().getFirst().before())
                .as("the first change may predate this process")
                .isNull();
    }

    @Test
    void findsLatestChangeByIdPrefix() {
        log.updateView(fabric.view());
        for (var id : new String[] {"a1", "b2", "a1"}) {
            log.recordProgress(id, null);
        }
        assertThat(ChangeLog.find(log.changes(), "a")).isEqualTo(2);
        assertThat(ChangeLog.find(log.changes(), "b2")).isEqualTo(1);
        assertThat(ChangeLog.find(log.changes(), "c")).isNegative();
        assertThat(ChangeLog.notFoundMessage(log.changes(), "c")).contains("'c'", "a1, b2, a1");
        assertThat(ChangeLog.notFoundMessage(List.of(), "c"))
                .contains("run the command on the cloud node that reads the manifests");
    }

    @Test
    void keepsOnlyMostRecentChanges() {
        log.updateView(fabric.view());
        for (int i = 0; i <= ChangeLog.MAX_CHANGES; i++) {
            log.recordProgress("change" + i, null);
        }
        assertThat(log.changes()).hasSize(ChangeLog.MAX_CHANGES);
        assertThat(log.changes().getFirst().id()).isEqualTo("change1");
    }
}
