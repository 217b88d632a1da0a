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
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which tokens of one name count. Who stole a machine has a kubelet that gets new ones: so none
 * does while a key of that name is revoked and nothing here says why that is harmless, as in a
 * folder that was rebuilt.
 *
 * @param from when the oldest may have been issued
 * @param harmless revoked keys that a token replaced, or that an operator has looked at
 */
record TokenPolicy(Instant from, Set<RecordKey> harmless) {
    static final TokenPolicy NONE = new TokenPolicy(Instant.MAX, Set.of());

    TokenPolicy {
        harmless = Set.copyOf(harmless);
    }

    static TokenPolicy read(AuthorityFolder authority, String node) throws IOException {
        var file = file(authority, node);
        if (Files.notExists(file)) {
            return new TokenPolicy(Instant.MIN, Set.of());
        }
        var lines = BoundedFile.text(file, SpentTokens.FILE_MAX).split("\n", -1);
        try {
            return new TokenPolicy(
                    Instant.parse(lines[0]),
                    Stream.of(lines).skip(1).map(RecordKey::ofHex).collect(Collectors.toSet()));
        } catch (IllegalArgumentException | DateTimeParseException damaged) {
            return NONE;
        }
    }

    void write(AuthorityFolder authority, String node) throws IOException {
        AtomicFile.write(
                file(authority, node),
                from
                        + harmless.stream()
                                .map(key -> "\n" + key.hex())
                                .sorted()
                                .collect(Collectors.joining()));
    }

    /**
     * Whether a machine may join without a person's word, though these keys of its name are
     * revoked.
     */
    boolean admits(Set<RecordKey> revoked) {
        return !equals(NONE) && harmless.containsAll(revoked);
    }

    /** After a machine came with a token, and these keys are to be revoked for it. */
    TokenPolicy after(BoundToken token, Set<RecordKey> revoked, Set<RecordKey> revokedThen)
            throws JoinRefused {
        if (!admits(revoked)) {
            throw new JoinRefused(
                    "%s was revoked, so its tokens count no more: once no stranger has its kubelet's credentials, do 'selvedge invite --tokens %1$s'"
                            .formatted(token.node()));
        }
        if (token.issued().isBefore(from)) {
            throw new JoinRefused(
                    "this token is of %s, and %s was let in anew at %s: take a later one"
                            .formatted(token.issued(), token.node(), from));
        }
        return new TokenPolicy(token.issued(), revokedThen);
    }

    private static Path file(AuthorityFolder authority, String node) {
        return authority.folder().resolve("token-leave").resolve(node);
    }
}
