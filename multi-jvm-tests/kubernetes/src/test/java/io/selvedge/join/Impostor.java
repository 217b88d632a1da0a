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
public final class Impostor {
    private Impostor() {}

    public static void ask(JoinEndpoint entrance, String node, String token, Path folder)
            throws IOException {
        var joining =
                new InvitationJoin(
                        entrance.inviting(
                                node,
                                Instant.MAX,
                                Bytes.of(token.getBytes(StandardCharsets.UTF_8))),
                        folder);
        joining.join(JoinClient.BY_TOKEN, joining.begin("name", node));
    }
}
