// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AkkaRejoinRequesterTest {
    private static final long RESEND_NANOS = AkkaRejoinRequester.RESEND_INTERVAL.toNanos();

    private final AkkaRejoinRequester notifier = new AkkaRejoinRequester();

    @Test
    void notifiesEdgeAgainOnlyAfterInterval() {
        assertThat(notifier.due(edges(1), 0)).hasSize(1);
        assertThat(notifier.due(edges(1), RESEND_NANOS - 1)).isEmpty();
        assertThat(notifier.due(edges(1), RESEND_NANOS)).hasSize(1);
    }

    @Test
    void notifiesAllEdgesInBatchesBeforeRepeating() {
        var absent = edges(2 * AkkaRejoinRequester.MAX_PER_ROUND);
        var first = notifier.due(absent, 0);

        assertThat(first).hasSize(AkkaRejoinRequester.MAX_PER_ROUND);
        assertThat(notifier.due(absent, RESEND_NANOS))
                .hasSameSizeAs(first)
                .doesNotContainAnyElementsOf(first);
    }

    private static Set<IpAddress> edges(int count) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> IpAddress.parse("100.71.0." + i))
                .collect(Collectors.toSet());
    }
}
