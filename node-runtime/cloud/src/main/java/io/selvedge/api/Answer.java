// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;

/**
 * A response of the authority API: an HTTP status code and a JSON body.
 */
record Answer(int status, JsonNode body) {
    static final int OK = 200;
    static final int WRONG = 400;
    static final int FORBIDDEN = 403;
    static final int NOT_FOUND = 404;
    static final int NOT_ALLOWED = 405;
    static final int UNAVAILABLE = 503;

    static Answer ok(JsonNode body) {
        return new Answer(OK, body);
    }

    /**
     * Parses a response from its single-line JSON form, an object with the fields {@code status} and {@code body}.
     */
    static Answer parse(String line) {
        var answer = ApiJson.parse(line.getBytes(StandardCharsets.UTF_8));
        return new Answer(answer.get("status").intValue(), answer.get("body"));
    }

    static Answer problem(int status, String problem) {
        return new Answer(status, ApiJson.problem(problem));
    }
}
