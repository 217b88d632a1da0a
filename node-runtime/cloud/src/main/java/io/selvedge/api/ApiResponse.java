// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;

/** A response of the authority API: an HTTP status code and a JSON body. */
record ApiResponse(int status, JsonNode body) {
    static final int OK = 200;
    static final int BAD_REQUEST = 400;
    static final int FORBIDDEN = 403;
    static final int NOT_FOUND = 404;
    static final int METHOD_NOT_ALLOWED = 405;
    static final int UNAVAILABLE = 503;

    static ApiResponse ok(JsonNode body) {
        return new ApiResponse(OK, body);
    }

    /**
     * Parses a response from its single-line JSON form, an object with the fields {@code status}
     * and {@code body}.
     */
    static ApiResponse parse(String line) {
        var json = ApiJson.parse(line.getBytes(StandardCharsets.UTF_8));
        return new ApiResponse(json.get("status").intValue(), json.get("body"));
    }

    static ApiResponse problem(int status, String problem) {
        return new ApiResponse(status, ApiJson.problem(problem));
    }
}
