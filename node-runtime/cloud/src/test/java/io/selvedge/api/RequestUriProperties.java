// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.node.diagnostics.RequestUri;
import java.net.URLEncoder;
import java.time.InstantSource;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;

/** Checks that every request URI produces either a result or a one-line error. */
class RequestUriProperties {
  private final AuthorityApiHandler api =
      new AuthorityApiHandler(
          new SampleAuditHistory().trail(),
          InstantSource.fixed(SampleAuditHistory.END),
          SampleAuditHistory::liveStatus,
          SampleAuditHistory::diagnosticsReply);

  @Property(tries = 3_000)
  void arbitraryUriReturnsResultOrOneLineError(@ForAll("targets") String target) {
    var answer = api.get(target);
    assertThat(answer.status()).isIn(200, 400, 404);
    if (answer.status() != 200) {
      assertThat(SampleAuditHistory.json(answer.body()).get("problem").textValue())
          .isNotBlank()
          .doesNotContain("\n");
    }
    assertThat(api.line("GET " + target)).startsWith("{\"status\":" + answer.status());
  }

  @Example
  void rejectsOverlongUri() {
    var request = "/v1/history?name=" + "x".repeat(RequestUri.LENGTH_MAX);
    assertThat(SampleAuditHistory.json(api.get(request).body()).get("problem").textValue())
        .contains("shorten it");
  }

  /** The in-memory audit trail of this test accepts any year, but a database does not. */
  @Property
  void rejectsTimeOutsideSupportedYears(@ForAll("outOfRangeTimes") String target) {
    var answer = api.get(target);

    assertThat(answer.status()).isEqualTo(400);
    assertThat(SampleAuditHistory.json(answer.body()).get("problem").textValue())
        .contains("the year must be between 1970 and 9999");
  }

  @Provide
  Arbitrary<String> outOfRangeTimes() {
    var request =
        Arbitraries.of(
            "/v1/history?name=edge1&since=",
            "/v1/history?name=edge1&until=",
            "/v1/status?at=",
            "/v1/status?at=");
    var time = Arbitraries.of("1969-12-31T23:59:59Z", "%2B10000-01-01T00:00:00Z");
    return Combinators.combine(request, time).as(String::concat);
  }

  @Provide
  Arbitrary<String> targets() {
    var path = Arbitraries.of("/v1/history", "/v1/status", "/v1/openapi.json", "");
    var query = parameter().list().ofMaxSize(4).map(all -> "?" + String.join("&", all));
    return Arbitraries.frequencyOf(
        Tuple.of(9, Combinators.combine(path, query).as(String::concat)),
        Tuple.of(1, Arbitraries.strings().ofMaxLength(40)));
  }

  private static Arbitrary<String> parameter() {
    var name = Arbitraries.of("name", "kind", "since", "until", "after", "limit", "at", "x");
    var value =
        Arbitraries.oneOf(
            Arbitraries.of(
                "edge1",
                "edge1|edge2",
                "|",
                "tunnel",
                "2026-11-22T10:05:00Z",
                "+1000000000-12-31T23:59:59Z",
                "-1000000000-01-01T00:00:00Z",
                "\0",
                "a\nb"),
            Arbitraries.longs().map(String::valueOf),
            Arbitraries.strings().ofMaxLength(20));
    return Combinators.combine(name, value)
        .as((key, text) -> key + "=" + URLEncoder.encode(text, UTF_8));
  }
}
