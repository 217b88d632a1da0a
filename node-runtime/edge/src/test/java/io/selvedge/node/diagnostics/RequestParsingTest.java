// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.selvedge.model.IpAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RequestParsingTest {
    @Test
    void peerRequestsUseTheLinesOfThePreviousRelease() {
        Map.of(
                        "way beijing/a", new PeerRequest.Path("beijing/a"),
                        "check 5e1f", new PeerRequest.Check("5e1f"),
                        "flight", new PeerRequest.FlightRecord(),
                        "service shop/till", new PeerRequest.Endpoints("shop/till"),
                        "resolve till A", new PeerRequest.Lookup("till", "A"),
                        "echo 10.0.0.1 3", new PeerRequest.Echo(IpAddress.parse("10.0.0.1"), 3))
                .forEach((line, request) -> {
                    assertThat(request.line()).isEqualTo(line);
                    assertThat(PeerRequest.parse(line)).isEqualTo(request);
                });
    }

    @Test
    void malformedPeerRequestsAreRejected() {
        for (var line :
                List.of(
                        "",
                        "way",
                        "flight ",
                        "resolve a b c d",
                        "echo name 3",
                        "echo 10.0.0.1 0",
                        "echo 10.0.0.1 100",
                        "checks")) {
            assertThat(PeerRequest.parse(line)).as(line).isNull();
        }
    }

    @Test
    void socketLinesAreParsedWithOptionalArguments() {
        Map.of(
                        "explain a b", new DiagnosticsRequest.Explain("a", "b", null),
                        "checks 60", new DiagnosticsRequest.Checks(Duration.ofMillis(60)),
                        "convergence", new DiagnosticsRequest.Convergence(),
                        "service till", new DiagnosticsRequest.Service("till", null),
                        "service till a", new DiagnosticsRequest.Service("till", "a"),
                        "resolve till A", new DiagnosticsRequest.Resolve("till", "A", null),
                        "resolve till A a", new DiagnosticsRequest.Resolve("till", "A", "a"),
                        "queries 7", new DiagnosticsRequest.Queries(7),
                        "ping a b 20", new DiagnosticsRequest.Ping("a", "b", 20))
                .forEach((line, request) -> assertThat(parse(line)).isEqualTo(request));
        assertThat(parse("explain a")).isNull();
        assertThat(parse("landed")).isNull();
    }

    @Test
    void invalidNumbersAreRejected() {
        for (var line : List.of("checks 10000", "explain a b -1", "ping a b 21", "queries x")) {
            assertThatIllegalArgumentException().as(line).isThrownBy(() -> parse(line));
        }
    }

    private static @Nullable DiagnosticsRequest parse(String line) {
        return DiagnosticsRequest.parse(List.of(line.split(" ", -1)));
    }
}
