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
 * Determines which tokens may be used to join under one node name.
 * <p>The kubelet of a stolen host can still obtain new tokens. All tokens are therefore rejected while the node has a revoked key that this policy does not list as harmless, which is also the case after the authority directory was rebuilt.
 * @param from the earliest accepted issue time of a token
 * @param harmless the revoked keys that a token join replaced or that an operator has acknowledged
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
     * Returns whether a host may join without operator approval, given the revoked keys of its node name.
     */
    boolean admits(Set<RecordKey> revoked) {
        return !equals(NONE) && harmless.containsAll(revoked);
    }

    /**
     * Checks a token against this policy, and returns the policy that applies after the join.
     * @param revoked the node's revoked keys before the join
     * @param revokedThen the node's revoked keys after the join
     */
    TokenPolicy after(BoundToken token, Set<RecordKey> revoked, Set<RecordKey> revokedThen)
            throws JoinRefused {
        if (!admits(revoked)) {
            throw new JoinRefused(
                    ("%s was revoked, so its tokens are rejected; make sure that its" + " kubelet credentials are not compromised, then run 'selvedge" + " invite --tokens %1$s'")
                            .formatted(token.node()));
        }
        if (token.issued().isBefore(from)) {
            throw new JoinRefused(
                    ("this token was issued at %s, but %s can join only with tokens" + " issued at %s or later; use a newer token")
                            .formatted(token.issued(), token.node(), from));
        }
        return new TokenPolicy(token.issued(), revokedThen);
    }

    private static Path file(AuthorityFolder authority, String node) {
        return authority.folder().resolve("token-leave").resolve(node);
    }
}
