// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.selvedge.actors.audit.MemoryAuditTrail;
import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.ApiResponse;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that the audit API conforms to {@code openapi.json}. */
class AuthorityApiHandlerTest {
  private static final JsonNode DOCUMENT =
      SampleAuditHistory.json(Json.parse(AuthorityApiHandler.description()));
  private static final Map<String, String> VALUES =
      Map.ofEntries(
          Map.entry("name", "edge1%7Cedge2"),
          Map.entry("kind", "tunnel"),
          Map.entry("since", "2026-11-22T10:00:00Z"),
          Map.entry("until", "2026-11-22T11:00:00Z"),
          Map.entry("after", "1"),
          Map.entry("limit", "10"),
          Map.entry("notes", "false"),
          Map.entry("at", "2026-11-22T10:05:00Z"),
          Map.entry("from", "edge1"),
          Map.entry("to", "edge2"),
          Map.entry("count", "5"),
          Map.entry("within", "60"),
          Map.entry("type", "A"));

  private final AuthorityApiHandler api =
      new AuthorityApiHandler(
          new SampleAuditHistory().trail(),
          InstantSource.fixed(SampleAuditHistory.END),
          SampleAuditHistory::liveStatus,
          SampleAuditHistory::diagnosticsReply);

  @Test
  void responsesOfAllPathsMatchSchema() {
    var paths = new TreeSet<String>();
    DOCUMENT.get("paths").fieldNames().forEachRemaining(paths::add);
    assertThat(paths)
        .containsExactly(
            "/v1/checks",
            "/v1/explain",
            "/v1/history",
            "/v1/openapi.json",
            "/v1/ping",
            "/v1/resolve",
            "/v1/service",
            "/v1/status");
    for (var path : paths) {
      var answer = api.get(path + "?" + query(path, true));
      assertThat(answer.status()).as(path).isEqualTo(200);
      assertValid(path, answer);
      assertValid(path, api.get(path + "?" + query(path, false)));
    }
  }

  @Test
  void rejectsUnknownParameter() {
    for (var path : DOCUMENT.get("paths").properties()) {
      var other = api.get(path.getKey() + "?weather=fine");
      assertThat(other.status()).as(path.getKey()).isEqualTo(400);
      assertValid(path.getKey(), other);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/v1/history?kind=planet, 400",
    "/v1/history?name=, 400",
    "/v1/history?name=edge1&kind=planet, 400",
    "/v1/history?name=edge1&limit=0, 400",
    "/v1/history?name=edge1&limit=99999999999, 400",
    "/v1/history?name=edge1&after=-1, 400",
    "/v1/history?name=edge1&since=yesterday, 400",
    "/v1/history?name=egde1, 404",
    "/v1/history?name=%E0%A4%A, 400",
    "/v1/history?name, 400",
    "/v1/status?at=10m, 400",
    "/v1/history?name=a b, 400",
    "/v1/history?name=edge1&notes=some, 400"
  })
  void describesProblemOfInvalidRequest(String target, int status) {
    var answer = api.get(target);
    assertThat(answer.status()).isEqualTo(status);
    assertThat(SampleAuditHistory.json(answer.body()).get("problem").textValue()).isNotBlank();
    assertValid("/v1/history", answer);
  }

  @Test
  void reportsLastSeenOnlyForCurrentTime() {
    var now = SampleAuditHistory.json(api.get("/v1/status").body()).get("nodes");
    assertThat(now.findValuesAsText("lastSeen")).containsExactly("2026-11-22T10:09:00Z", "null");
    var past =
        SampleAuditHistory.json(api.get("/v1/status?at=2026-11-22T10:05:00Z").body()).get("nodes");
    assertThat(past.findValuesAsText("lastSeen")).containsExactly("null", "null");
  }

  @Test
  void reportsCurrentStateWhenClockWasSetBack() {
    var early =
        new AuthorityApiHandler(
            new SampleAuditHistory().trail(),
            InstantSource.fixed(SampleAuditHistory.START),
            SampleAuditHistory::liveStatus,
            SampleAuditHistory::diagnosticsReply);
    for (var part : List.of("nodes", "tunnels", "communities")) {
      assertThat(SampleAuditHistory.json(early.get("/v1/status").body()).get(part))
          .isNotEmpty()
          .isEqualTo(SampleAuditHistory.json(api.get("/v1/status").body()).get(part));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"2026-11-22T09:59:59Z", "2026-11-22T10:12:00Z", "1986-10-14T09:00:00Z"})
  void reportsHistoryRangeWhenTimeIsOutsideIt(String moment) {
    var path = "/v1/status";
    var answer = api.get(path + "?at=" + moment);
    assertThat(answer.status()).isEqualTo(404);
    assertThat(SampleAuditHistory.json(answer.body()).get("problem").textValue())
        .isEqualTo(
            moment
                + " is outside the recorded history, which spans 2026-11-22T10:00:00Z"
                + " to 2026-11-22T10:10:00Z (now)");
    assertValid(path, answer);
  }

  @Test
  void reportsNoHistoryWhenAuditTrailIsEmpty() {
    var empty =
        new AuthorityApiHandler(
            new MemoryAuditTrail(),
            InstantSource.fixed(SampleAuditHistory.END),
            SampleAuditHistory::liveStatus,
            SampleAuditHistory::diagnosticsReply);
    assertThat(empty.get("/v1/status").status()).isEqualTo(200);
    assertThat(
            SampleAuditHistory.json(empty.get("/v1/status?at=" + SampleAuditHistory.START).body())
                .get("problem")
                .textValue())
        .startsWith("there is no history yet");
    var running = empty.get("/v1/history?name=edge1");
    assertThat(running.status()).as("%s", SampleAuditHistory.json(running.body())).isEqualTo(503);
    assertThat(empty.get("/v1/history?name=edge2").status()).isEqualTo(404);
  }

  @Test
  void reportsProblemsOnlyForCurrentTime() {
    assertThat(SampleAuditHistory.json(api.get("/v1/status").body()).get("rejections"))
        .extracting(each -> each.get("message").textValue() + "|" + each.get("fix").textValue())
        .containsExactly("a.yaml:1:1: is wrong|fix it");
    assertThat(
            SampleAuditHistory.json(api.get("/v1/status?at=2026-11-22T10:05:00Z").body())
                .get("rejections"))
        .isEmpty();
  }

  @Test
  void suggestsSimilarNamesForUnknownName() {
    assertThat(
            SampleAuditHistory.json(api.get("/v1/history?name=egde1").body())
                .at("/near/0")
                .textValue())
        .isEqualTo("edge1");
  }

  @Test
  void returnsNotFoundForUnknownPath() {
    assertThat(api.get("/").status()).isEqualTo(404);
    assertThat(api.get("/v1/history/edge1").status()).isEqualTo(404);
  }

  @Test
  void socketRequestReturnsSameResponseAsHttp() {
    var answer = SampleAuditHistory.json(Json.parse(api.line("GET /v1/status")));
    assertThat(answer.get("status").intValue()).isEqualTo(200);
    assertThat(answer.get("body")).isEqualTo(SampleAuditHistory.json(api.get("/v1/status").body()));
    assertThat(api.line("status")).startsWith("{\"status\":400");
  }

  private static String query(String path, boolean all) {
    var query = new StringBuilder();
    for (var parameter : DOCUMENT.at("/paths/" + path.replace("/", "~1") + "/get/parameters")) {
      if (all || parameter.get("required").booleanValue()) {
        var name = parameter.get("name").textValue();
        query.append(query.isEmpty() ? "" : "&").append(name).append('=').append(VALUES.get(name));
      }
    }
    return query.toString();
  }

  private static void assertValid(String path, ApiResponse answer) {
    var responses = DOCUMENT.at("/paths/" + path.replace("/", "~1") + "/get/responses");
    var code = Integer.toString(answer.status());
    assertThat(responses.has(code)).as("%s documents the status code %s", path, code).isTrue();
    ObjectNode schema = responses.at("/" + code + "/content/application~1json/schema").deepCopy();
    schema.set("components", DOCUMENT.get("components"));
    var problems =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(schema)
            .validate(SampleAuditHistory.json(answer.body()));
    assertThat(problems).as("%s: %s", path, SampleAuditHistory.json(answer.body())).isEmpty();
  }
}
