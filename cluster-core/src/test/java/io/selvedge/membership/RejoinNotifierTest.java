// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RejoinNotifierTest {
    private static final long AGAIN = RejoinNotifier.AGAIN.toNanos();

    private final RejoinNotifier summons = new RejoinNotifier();

    @Test
    void whoDoesNotComeIsCalledAgainButSeldom() {
        assertThat(summons.due(edges(1), 0)).hasSize(1);
        assertThat(summons.due(edges(1), AGAIN - 1)).isEmpty();
        assertThat(summons.due(edges(1), AGAIN)).hasSize(1);
    }

    @Test
    void manyAreCalledInTurnsAndNobodyTwiceBeforeAllWere() {
        var absent = edges(2 * RejoinNotifier.AT_ONCE);
        var first = summons.due(absent, 0);

        assertThat(first).hasSize(RejoinNotifier.AT_ONCE);
        assertThat(summons.due(absent, AGAIN))
                .hasSameSizeAs(first)
                .doesNotContainAnyElementsOf(first);
    }

    private static Set<IpAddress> edges(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> IpAddress.parse("100.71.0." + i))
                .collect(Collectors.toSet());
    }
}
