// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.node.NodeSocket;
import io.selvedge.cli.support.JsonView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;

/** Who tells how a change fares: the cloud node whose authority reads the manifests. */
public interface RolloutObserver {
    /** What is wanted and what is wrong with it, as {@code /v1/status} has it. */
    JsonView status() throws IOException;

    /** How all nodes fare, as the question {@code checks} has it. */
    JsonView checks() throws IOException;

    /** One that answers on its socket. */
    static RolloutObserver on(Path socket) {
        return new RolloutObserver() {
            @Override
            public JsonView status() throws IOException {
                return new JsonView(NodeSocket.line(socket, "GET /v1/status"));
            }

            @Override
            public JsonView checks() throws IOException {
                return new JsonView(NodeSocket.ask(socket, "checks", new LinkedHashMap<>()));
            }
        };
    }
}
