// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;

/**
 * A join client that requests a node name of its own choice, regardless of the name in its token.
 */
public final class ImpostorClient {
  private ImpostorClient() {}

  public static void joinAs(JoinServerInfo endpoint, String node, String token, Path directory)
      throws IOException {
    var joining =
        new NodeInvitationJoiner(
            endpoint.invitationFor(
                node, Instant.MAX, Bytes.of(token.getBytes(StandardCharsets.UTF_8))),
            directory);
    joining.join(JoinClient.BY_TOKEN, joining.prepare("name", node));
  }
}
