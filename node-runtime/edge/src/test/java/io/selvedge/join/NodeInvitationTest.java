// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeInvitationTest {
  private static final String GOLDEN =
      "selvedge-join-YXNrPTE5Mi4wLjIuMTo3OTQ5LFsyMDAxOmRiODo6MV06Nzk0OQphdXRob3JpdHk9QW"
          + "dJQ0FnSUNBZ0lDQWdJQ0FnSUNBZ0lDQWdJQ0FnSUNBZ0lDQWdJQ0FnSQpjYT1Bd01EQXdNREF3TURBd0"
          + "1EQXdNREF3TURBd01EQXdNREF3TURBd01EQXdNCmZhYnJpYz1iZWlqaW5nCm5vZGU9ZWRnZTkKcm9vdD"
          + "1BUUVCQVFFQkFRRUJBUUVCQVFFQkFRRUJBUUVCQVFFQkFRRUJBUUVCQVFFCnNlY3JldD1CUVVGQlFVRk"
          + "JRVUZCUVVGQlFVRkJRCnNlcnZlcj1CQVFFQkFRRUJBUUVCQVFFQkFRRUJBUUVCQVFFQkFRRUJBUUVCQV"
          + "FFQkFRCnVudGlsPTIwMjYtMTItMjBUMTA6MDA6MDBaCg";

  private static final NodeInvitation INVITATION =
      new NodeInvitation(
          "edge9",
          "beijing",
          List.of("192.0.2.1:7949", "[2001:db8::1]:7949"),
          bytes(4, 32),
          Instant.parse("2026-12-20T10:00:00Z"),
          new RecordPublicKey(bytes(1, 32)),
          new RecordPublicKey(bytes(2, 32)),
          bytes(3, 32),
          bytes(5, 16));

  /**
   * The token format must stay stable, because an edge node may parse a token that a cloud node of
   * another version printed.
   */
  @Test
  void tokenMatchesGoldenText() {
    assertThat(INVITATION.token()).isEqualTo(GOLDEN);
    assertThat(NodeInvitation.parse(GOLDEN)).isEqualTo(INVITATION);
  }

  @Test
  void parsesTokenWithLineBreaks() {
    assertThat(NodeInvitation.parse(" " + GOLDEN.replaceAll("(.{70})", "$1\n  ") + "\n"))
        .isEqualTo(INVITATION);
  }

  @Test
  void rejectsTruncatedToken() {
    for (int end = 0; end < GOLDEN.length() - 2; end += 7) {
      var part = GOLDEN.substring(0, end);
      assertThatThrownBy(() -> NodeInvitation.parse(part))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("copy the entire token that 'selvedge invite' printed");
    }
  }

  @Test
  void omitsSecretFromToString() {
    var request =
        new JoinRequest("edge9", bytes(5, 16), INVITATION.root(), bytes(6, 8), bytes(7, 8));
    assertThat(INVITATION + " " + request + " " + NameValueLines.parse(request.text()))
        .doesNotContain(bytes(5, 16).hex())
        .doesNotContain("BQUF");
    assertThat(JoinRequest.parse(request.text())).isEqualTo(request);
  }

  @Test
  void rejectsInvalidNodeNamesAndPathTraversal() {
    for (var name : List.of("../edge1", "/etc/passwd", ".", "a/b", "", "Edge1")) {
      assertThatThrownBy(
              () -> new JoinRequest(name, Bytes.EMPTY, INVITATION.root(), Bytes.EMPTY, Bytes.EMPTY))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  private static Bytes bytes(int value, int count) {
    return Bytes.ofHex("%02x".formatted(value).repeat(count));
  }
}
