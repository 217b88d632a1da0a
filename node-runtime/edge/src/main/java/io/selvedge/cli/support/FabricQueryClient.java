// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.support;

import io.selvedge.json.Json;
import io.selvedge.node.diagnostics.DiagnosticsRequest;
import io.selvedge.node.diagnostics.RequestUri;
import java.io.IOException;
import java.util.Map;

/**
 * The interface through which CLI commands query a node, either on this host or over the network.
 */
public interface FabricQueryClient {
  /**
   * Sends a request and returns the body of the response as a JSON tree.
   *
   * @throws CommandException if the request fails
   */
  Map<?, ?> get(RequestUri uri) throws IOException;

  /** Sends a request that every node supports, and returns its reply. */
  default <R> R query(DiagnosticsRequest request, Class<R> reply) throws IOException {
    return Json.fromTree(get(request.uri()), reply);
  }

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
