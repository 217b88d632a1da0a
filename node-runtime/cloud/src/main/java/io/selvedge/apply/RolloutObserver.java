// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.JsonFieldReader;
import java.io.IOException;
import java.nio.file.Path;

/** Reports the progress of a rollout, as seen by the cloud node that reads the manifests. */
public interface RolloutObserver {
    /**
     * Returns the response of {@code /v1/status}, which includes the ID of the desired state and
     * its problems.
     */
    JsonFieldReader status() throws IOException;

    /** Returns the health of all nodes, as reported by the {@code checks} query. */
    JsonFieldReader checks() throws IOException;

    /** Returns an observer that queries a cloud node through its Unix socket. */
    static RolloutObserver on(Path socket) {
        return new RolloutObserver() {
            @Override
            public JsonFieldReader status() throws IOException {
                return new JsonFieldReader(NodeSocketClient.line(socket, "GET /v1/status"));
            }

            @Override
            public JsonFieldReader checks() throws IOException {
                return new JsonFieldReader(NodeSocketClient.line(socket, "GET /v1/checks"));
            }
        };
    }
}
