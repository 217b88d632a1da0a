// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ChangeApplyTimingsTest {
    @Test
    void limitsHistogramBucketsFromUntrustedNode() {
        var bounds =
                IntStream.range(0, 3_000)
                        .mapToObj(each -> "{\"within\":%d,\"count\":1}".formatted(each))
                        .collect(Collectors.joining(","));
        var reply = UntrustedReply.parse("{\"toKernel\":[%s]}".formatted(bounds));

        assertThat(ChangeApplyTimings.of(reply, 0).toKernel().counts()).hasSize(64);
    }
}
