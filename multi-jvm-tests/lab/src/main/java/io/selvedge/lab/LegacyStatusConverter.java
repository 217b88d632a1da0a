// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.Map;

/**
 * Translates the status JSON of older builds, such as commit ee9d610f, to the current field names
 * and values, so that {@code selvedge bench --against} can measure those builds.
 *
 * <p>Only the fields that {@link NodeStatusReply} reads are translated. The commands, settings and
 * metrics that the benchmarks use are the same in both builds.
 */
final class LegacyStatusConverter {
    /**
     * Maps fragments of an older build's status JSON to their current form. Each fragment includes
     * its quotation marks. It therefore cannot match text inside a JSON string, where quotation
     * marks are escaped.
     */
    private static final Map<String, String> RENAMED =
            Map.of(
                    "\"health\":\"carries\"", "\"health\":\"healthy\"",
                    "\"health\":\"dead\"", "\"health\":\"down\"",
                    "\"says\":", "\"message\":",
                    "\"held\":", "\"active\":",
                    "\"refusals\":", "\"rejections\":");

    private LegacyStatusConverter() {}

    /**
     * Replaces outdated field names and values in a node's status JSON with the current ones. The
     * status of a current build is returned unchanged.
     *
     * @param json compact JSON without whitespace between tokens, as nodes send it
     */
    static String translate(String json) {
        var translated = json;
        for (var renamed : RENAMED.entrySet()) {
            translated = translated.replace(renamed.getKey(), renamed.getValue());
        }
        return translated;
    }
}
