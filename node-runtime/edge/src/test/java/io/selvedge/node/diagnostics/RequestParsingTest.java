// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RequestParsingTest {
  @Test
  void peerRequestsAreTransmittedAsUris() {
    Map.of(
            "/v1/path?to=beijing%2Fa",
            new PeerDiagnosticsRequest.Path("beijing/a"),
            "/v1/check?revision=5e1f",
            new PeerDiagnosticsRequest.Check("5e1f"),
            "/v1/flightrecord",
            new PeerDiagnosticsRequest.FlightRecord(),
            "/v1/endpoints?service=shop%2Ftill",
            new PeerDiagnosticsRequest.Endpoints("shop/till"),
            "/v1/lookup?name=till&type=A",
            new PeerDiagnosticsRequest.Lookup("till", "A"),
            "/v1/echo?count=3&to=10.0.0.1",
            new PeerDiagnosticsRequest.Echo(IpAddress.parse("10.0.0.1"), 3),
            "/v1/connect?port=80&tcp=true&to=10.0.0.2",
            new PeerDiagnosticsRequest.Connect(IpAddress.parse("10.0.0.2"), true, 80))
        .forEach((line, request) -> {
          assertThat(request.line()).isEqualTo(line);
          assertThat(PeerDiagnosticsRequest.parse(line)).isEqualTo(request);
        });
  }

  @Test
  void malformedPeerRequestsAreRejected() {
    for (var line :
        List.of(
            "",
            "/v1/path",
            "/v1/flightrecord ",
            "/v1/lookup?name=a&type=b&c=d",
            "/v1/echo?to=name&count=3",
            "/v1/echo?to=10.0.0.1&count=0",
            "/v1/echo?to=10.0.0.1&count=100",
            "/v1/checks")) {
      assertThat(PeerDiagnosticsRequest.parse(line)).as(line).isNull();
    }
  }

  @Test
  void nullableComponentsAreOptionalParameters() {
    Map.of(
            "/v1/explain?from=a&to=b",
            new DiagnosticsRequest.Explain("a", "b", null),
            "/v1/checks?within=60",
            new DiagnosticsRequest.Checks(60),
            "/v1/service?name=till",
            new DiagnosticsRequest.Service("till", null),
            "/v1/resolve?from=a&name=till&type=A",
            new DiagnosticsRequest.Resolve("till", "A", "a"),
            "/v1/queries?from=7",
            new DiagnosticsRequest.Queries(7),
            "/v1/ping?count=20&from=a&to=b",
            new DiagnosticsRequest.Ping("a", "b", 20))
        .forEach((uri, request) -> {
          assertThat(request.uri()).hasToString(uri);
          assertThat(parse(uri)).isEqualTo(request);
        });
    assertThat(parse("/v1/flightrecord")).isNull();
  }

  @Test
  void missingParametersAndInvalidNumbersAreRejected() {
    for (var uri :
        List.of(
            "/v1/explain?from=a",
            "/v1/checks?within=10000",
            "/v1/explain?from=a&to=b&within=-1",
            "/v1/ping?from=a&to=b&count=21",
            "/v1/queries?from=x")) {
      assertThatIllegalArgumentException().as(uri).isThrownBy(() -> parse(uri));
    }
  }

  private static @Nullable DiagnosticsRequest parse(String uri) {
    return DiagnosticsRequest.parse(RequestUri.parse(uri));
  }
}
