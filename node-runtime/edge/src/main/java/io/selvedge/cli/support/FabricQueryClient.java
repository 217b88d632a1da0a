// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.util.Map;
import java.util.SequencedMap;

/**
 * The interface through which CLI commands query a node, either on this host or over the network.
 */
public interface FabricQueryClient {
    /**
     * Sends a query that every node supports.
     *
     * @param name the name of the query, which is the last segment of its API path
     * @param parameters the query parameters, in the order that the node's socket protocol expects
     * @return the fields of the response body
     * @throws CommandException if the query fails
     */
    Map<?, ?> query(String name, SequencedMap<String, String> parameters) throws IOException;

    /**
     * Returns the body of a response with HTTP status 200.
     *
     * @throws CommandException for any other status, with the matching exit code
     */
    static Map<?, ?> body(int status, Map<?, ?> body) {
        if (status != 200) {
            throw new CommandException(code(status), String.valueOf(body.get("problem")));
        }
        return body;
    }

    private static ExitCode code(int status) {
        return switch (status) {
            case 400 -> ExitCode.USAGE;
            case 403 -> ExitCode.REFUSED;
            case 404 -> ExitCode.NOT_FOUND;
            case 503 -> ExitCode.UNREACHABLE;
            default -> ExitCode.FAILED;
        };
    }
}
