// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.selvedge.actors.audit.AuditTrail.HistoryResult;
import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.actors.audit.HistoryEntry;
import io.selvedge.actors.entity.EntityKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Converts the responses of the authority API to JSON. Times are written in ISO 8601 and UTC, and
 * absent values are written as null.
 */
final class ApiJson {
    private static final JsonMapper MAPPER =
            JsonMapper.builder()
                    .addModule(new JavaTimeModule())
                    .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                    .build();

    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}]");

    private ApiJson() {}

    static JsonNode of(Object records) {
        return MAPPER.valueToTree(records);
    }

    static JsonNode status(FabricStatus status, LiveFabricStatus liveStatus) {
        ObjectNode body = MAPPER.valueToTree(status);
        for (var node : body.get("nodes")) {
            var last = liveStatus.seen().get(node.get("name").textValue());
            ((ObjectNode) node).put("lastSeen", last == null ? null : last.toString());
        }
        liveStatus.problems().forEach(body.putArray("problems")::add);
        body.put("desired", liveStatus.wanted());
        return body;
    }

    /**
     * Builds the response to a history query.
     *
     * @param entity the id of the entity whose sequence numbers a client can follow, or null
     * @param names replaces the node ids in a text with node names
     */
    static JsonNode history(
            HistoryResult.Entries found, @Nullable String entity, UnaryOperator<String> names) {
        var body = MAPPER.createObjectNode().put("entity", entity);
        var expiredUntil = found.expiredUntil();
        body.put("expiredUntil", expiredUntil == null ? null : expiredUntil.toString());
        var array = body.putArray("entries");
        found.entries().forEach(entry -> array.add(entry(entry, names)));
        return body;
    }

    /**
     * Builds an error body. Control characters are replaced, so that the message remains a single
     * line even if it quotes the request.
     */
    static ObjectNode problem(String problem) {
        var line = CONTROL.matcher(problem).replaceAll("\uFFFD");
        return MAPPER.createObjectNode().put("problem", line);
    }

    static String kind(EntityKind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    static JsonNode parse(byte[] json) {
        try {
            return MAPPER.readTree(json);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    static String text(JsonNode json) {
        try {
            return MAPPER.writeValueAsString(json);
        } catch (JsonProcessingException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private static ObjectNode entry(HistoryEntry entry, UnaryOperator<String> names) {
        var json = MAPPER.createObjectNode();
        json.put("kind", kind(entry.entity().kind()));
        json.put("entity", entry.entity().id());
        json.put("name", names.apply(entry.entity().id()));
        json.put("sequence", entry.sequence());
        json.put("event", entry.event());
        json.put("message", names.apply(entry.message()));
        json.put("happened", Instant.ofEpochMilli(entry.happened().millis()).toString());
        json.put("hlc", entry.happened().toString());
        json.put("nodeTime", entry.nodeTime() == null ? null : entry.nodeTime().toString());
        json.put("receivedAt", entry.receivedAt().toString());
        json.put("reporter", entry.reporter());
        var reporter = entry.reporter();
        json.put("reporterName", reporter == null ? null : names.apply(reporter));
        var cause = entry.cause();
        if (cause == null) {
            json.putNull("cause");
        } else {
            var causeJson = json.putObject("cause").put("rule", names.apply(cause.rule()));
            cause.records().stream().map(names).forEach(causeJson.putArray("records")::add);
        }
        json.set("details", parse(entry.details().getBytes(UTF_8)));
        return json;
    }
}
