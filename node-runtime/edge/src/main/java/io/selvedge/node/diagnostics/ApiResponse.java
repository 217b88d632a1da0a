// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import java.util.List;
import java.util.Optional;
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

  /**
   * Returns the body of a successful response.
   *
   * @throws QueryException if the request has failed
   */
  public <R> R reply(Class<R> type) {
    if (body instanceof Failure failure) {
      throw new QueryException(status, failure.problem());
    }
    return type.cast(body);
  }

  /** Returns the body, or empty if the request has failed. */
  public <R> Optional<R> replyIfOk(Class<R> type) {
    return body instanceof Failure ? Optional.empty() : Optional.of(type.cast(body));
  }

  public static ApiResponse ok(Object body) {
    return new ApiResponse(200, body);
  }

  public static ApiResponse problem(int status, @Nullable String problem) {
    return new ApiResponse(status, new Failure(String.valueOf(problem), List.of()));
  }
}
