// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.selvedge.model.IpAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {
  private enum State {
    NOT_READY
  }

  private record Pod(State state, IpAddress address) {}

  private record Reply(
      String name,
      int count,
      boolean ready,
      @Nullable Instant at,
      List<Pod> pods,
      Map<String, Double> times) {}

  @Test
  void readsWhatItWrites() {
    var pod = new Pod(State.NOT_READY, IpAddress.parse("10.0.0.1"));
    var reply = new Reply("a", 2, true, Instant.EPOCH, List.of(pod), Map.of("b", -1.5));

    assertThat(Json.write(reply))
        .isEqualTo(
            """
            {"name":"a","count":2,"ready":true,"at":"1970-01-01T00:00:00Z",\
            "pods":[{"state":"not-ready","address":"10.0.0.1"}],"times":{"b":-1.5}}\
            """);
    assertThat(Json.read(Json.write(reply), Reply.class)).isEqualTo(reply);
  }

  @Test
  void ignoresUnknownFieldsAndFillsInMissingFields() {
    assertThat(Json.read("{\"newer\":1}", Reply.class))
        .isEqualTo(new Reply("", 0, false, null, List.of(), Map.of()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{'count':1e99}",
        "{'count':'x'}",
        "{'at':'+1000000000-01-01T00:00:00Z'}",
        "{'pods':1}",
        "{'pods':[null]}",
        "{'pods':[{'state':'not-ready'}]}",
        "{'pods':[{'state':'other','address':'10.0.0.1'}]}",
        "{'pods':[{'state':'not-ready','address':{'bytes':{}}}]}",
        "{'times':[]}"
      })
  void rejectsInvalidDocument(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Json.read(text.replace('\'', '"'), Reply.class));
  }

  @Test
  void sanitizesReplyOfAnotherNode() {
    var text =
        "{\"name\":\"%s\",\"count\":-1,\"times\":{\"\\u001b[2J\\u202e\":-1.0}}"
            .formatted("a".repeat(5_000));

    assertThat(Json.fromTree(Json.parseUntrusted(text), Reply.class))
        .isEqualTo(new Reply("a".repeat(4_000), 0, false, null, List.of(), Map.of(" [2J ", -1.0)));
  }
}
