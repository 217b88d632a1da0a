// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to a {@link RequestUri}: an HTTP status code and a body that {@link Json} can write.
 */
public record ApiResponse(int status, Object body) {
    /**
     * The body of a response to a request that has failed.
     *
     * @param problem what went wrong, on one line even if it quotes the request
     * @param near existing names that are similar to a name that was not found
     */
    public record Failure(String problem, List<String> near) {
        public Failure {
            problem = problem.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", "\uFFFD");
        }
    }

    public static ApiResponse ok(Object body) {
        return new ApiResponse(200, body);
    }

    public static ApiResponse problem(int status, @Nullable String problem) {
        return new ApiResponse(status, new Failure(String.valueOf(problem), List.of()));
    }
}
