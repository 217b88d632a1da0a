// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.JsonFieldReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces internal node identifiers ({@code fabric/uid} subjects and bare UIDs) in messages with
 * readable node names.
 */
record NodeNameFormatter(Map<String, String> bySubject) {
    private static final Pattern WORD = Pattern.compile("[^\\s,;:()|@]+");

    /**
     * Fetches the current node names from the authority. A node that has been deleted has no entry,
     * so its UID is left unchanged in messages.
     */
    static NodeNameFormatter from(AuthorityClient authority) throws IOException {
        var names = new HashMap<String, String>();
        for (var node :
                new JsonFieldReader(authority.get("/v1/status", Map.of())).objects("nodes")) {
            var subject = node.text("subject");
            names.put(subject, node.text("name"));
            names.put(subject.substring(subject.indexOf('/') + 1), node.text("name"));
        }
        return new NodeNameFormatter(names);
    }

    /**
     * Returns a copy that can also name a deleted node, which the authority no longer lists. If
     * exactly one requested name and one node identifier have no mapping, they must belong to the
     * same node and are paired.
     *
     * @param requested the node names in the query, two for a tunnel
     * @param entity the identifiers (subjects) of the same nodes, separated by {@code |}, in any
     *     order
     */
    NodeNameFormatter with(Collection<String> requested, String entity) {
        var names = new ArrayList<>(requested);
        names.removeAll(bySubject.values());
        var subjects = new ArrayList<>(List.of(entity.split("\\|", -1)));
        subjects.removeAll(bySubject.keySet());
        if (names.size() != 1 || subjects.size() != 1) {
            return this;
        }
        var all = new HashMap<>(bySubject);
        var subject = subjects.getFirst();
        all.put(subject, names.getFirst());
        all.put(subject.substring(subject.indexOf('/') + 1), names.getFirst());
        return new NodeNameFormatter(all);
    }

    String replaceIn(String text) {
        return WORD.matcher(text)
                .replaceAll(word ->
                        Matcher.quoteReplacement(
                                bySubject.getOrDefault(word.group(), word.group())));
    }
}
