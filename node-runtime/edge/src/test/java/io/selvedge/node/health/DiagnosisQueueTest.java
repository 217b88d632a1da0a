// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DiagnosisQueueTest {
    private final BlockingQueue<Runnable> owned = new LinkedBlockingQueue<>();
    private final DiagnosisQueue searches = new DiagnosisQueue(owned::add, () -> false, () -> 0);
    private final List<String> found = new ArrayList<>();

    @Test
    void anErrorEndsOneSearchAndNotAll() throws InterruptedException {
        search(() -> {
            throw new StackOverflowError("planted");
        });
        assertThat(found).isEmpty();
        search(() -> "a firewall");
        assertThat(found).containsExactly("a firewall");
    }

    private void search(DiagnosisQueue.Search<String> search) throws InterruptedException {
        searches.want(true, DiagnosisQueue.NEVER, () -> search, found::add);
        searches.endRound(1);
        Objects.requireNonNull(owned.poll(10, TimeUnit.SECONDS), "the diagnosis did not complete in time").run();
    }
}
