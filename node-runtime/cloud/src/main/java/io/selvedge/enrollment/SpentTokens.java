// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.join.JoinRefused;
import io.selvedge.model.RecordKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The tokens by which machines joined under one name, and no secret of them. On disk they are a
 * line each: when, the uid of the Node, the token's id, the record key.
 */
record SpentTokens(String node, List<Use> uses) {
    /** Each revokes a key, which all nodes keep for good. */
    static final int A_DAY_MAX = 5;

    static final int FILE_MAX = 4 * 1024 * 1024;

    SpentTokens {
        uses = List.copyOf(uses);
    }

    record Use(Instant at, String nodeUid, String token, RecordKey key) {
        private static Use parse(String line) {
            var words = line.split(" ", -1);
            if (words.length != 4) {
                throw new IllegalArgumentException("a line has four words");
            }
            return new Use(Instant.parse(words[0]), words[1], words[2], RecordKey.ofHex(words[3]));
        }

        private String line() {
            return "%s %s %s %s\n".formatted(at, nodeUid, token, key.hex());
        }
    }

    static SpentTokens read(AuthorityFolder authority, String node) throws IOException {
        var file = file(authority, node);
        try {
            var text = Files.exists(file) ? BoundedFile.text(file, FILE_MAX) : "";
            return new SpentTokens(node, text.lines().map(Use::parse).toList());
        } catch (IllegalArgumentException | DateTimeParseException damaged) {
            throw new IOException(
                    "%s is damaged (%s): remove it".formatted(file, damaged.getMessage()), damaged);
        }
    }

    void write(AuthorityFolder authority) throws IOException {
        AtomicFile.write(
                file(authority, node), uses.stream().map(Use::line).collect(Collectors.joining()));
    }

    /** After a machine came with a token; the same one may come again, and no other. */
    SpentTokens with(BoundToken token, RecordKey key, Instant now) throws JoinRefused {
        for (var use : uses) {
            if (use.token().equals(token.id())) {
                if (use.key().equals(key)) {
                    return this;
                }
                throw new JoinRefused(
                        "this token was used already, at %s, by a machine with the key %.8s: if that is none of yours, end it with 'selvedge revoke %s'; else delete the pod, and the next has a new token"
                                .formatted(use.at(), use.key(), node));
            }
        }
        if (uses.stream().filter(use -> Duration.between(use.at(), now).toDays() == 0).count()
                >= A_DAY_MAX) {
            throw new JoinRefused(
                    "%s joined by %d tokens within a day: keep its folder on the host, where it outlives pods; until tomorrow it needs an invitation"
                            .formatted(node, A_DAY_MAX));
        }
        var all = new ArrayList<>(uses);
        all.add(new Use(now.truncatedTo(ChronoUnit.SECONDS), token.nodeUid(), token.id(), key));
        return new SpentTokens(node, all);
    }

    private static Path file(AuthorityFolder authority, String node) {
        return authority.folder().resolve("tokens").resolve(node);
    }
}
