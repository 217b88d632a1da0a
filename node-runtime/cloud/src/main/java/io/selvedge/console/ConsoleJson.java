// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.EnumFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.selvedge.node.diagnostics.QueryException;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Reads and writes the console's JSON. Times are written in ISO 8601, and enums in lower case. */
final class ConsoleJson {
    private static final int OK = 200;

    private static final JsonMapper MAPPER =
            JsonMapper.builder()
                    .addModule(new JavaTimeModule())
                    .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                    .enable(EnumFeature.WRITE_ENUMS_TO_LOWERCASE)
                    .build();

    private ConsoleJson() {}

    static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    static byte[] bytes(JsonNode json) {
        try {
            return MAPPER.writeValueAsBytes(json);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /**
     * Returns the body of a response in the form {@code {"status": .., "body": ..}}.
     *
     * @throws QueryException if the response is an error
     */
    static ObjectNode body(String response) {
        try {
            var json = MAPPER.readTree(response);
            int status = json.path("status").asInt(503);
            if (status == OK && json.get("body") instanceof ObjectNode body) {
                return body;
            }
            throw new QueryException(status, json.at("/body/problem").asText());
        } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
        }
    }
}
