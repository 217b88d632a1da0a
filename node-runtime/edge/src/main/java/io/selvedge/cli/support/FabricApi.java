// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import java.io.IOException;
import java.util.Map;
import java.util.SequencedMap;

/** Whom a command asks about the fabric: some node, on this machine or over the network. */
public interface FabricApi {
    /**
     * Has a question answered that every node answers.
     *
     * @param question the last word of its path in the API
     * @param parameters in the order in which a line on a node's socket has them
     * @return the fields of the answer; a {@link CommandException} says why there is none
     */
    Map<?, ?> ask(String question, SequencedMap<String, String> parameters) throws IOException;

    /** The body of an answer, which has HTTP's codes. */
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
