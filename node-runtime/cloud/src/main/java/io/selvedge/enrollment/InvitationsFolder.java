// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.FolderLock;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The invitations of an authority, a file for each node that was invited last under that name. */
public record InvitationsFolder(Path folder) {
    private static final String SUFFIX = ".invitation";

    public Optional<InvitationState> of(String node) throws IOException {
        var file = file(node);
        try {
            return Optional.of(
                    InvitationState.parse(node, SecretFile.text(file, SecretFile.KEY_MAX)));
        } catch (NoSuchFileException none) {
            return Optional.empty(); // Another process may end it at any time.
        } catch (IllegalArgumentException damaged) {
            throw new IOException(
                    "%s is damaged (%s): remove it, and invite %s again"
                            .formatted(file, damaged.getMessage(), node),
                    damaged);
        }
    }

    /** All, by the names of their nodes. */
    public SortedMap<String, InvitationState> all() throws IOException {
        var all = new TreeMap<String, InvitationState>();
        if (Files.isDirectory(folder)) {
            try (var files = Files.list(folder)) {
                for (var file : files.map(path -> path.getFileName().toString()).toList()) {
                    if (file.endsWith(SUFFIX) && !file.startsWith(".")) {
                        var node = file.substring(0, file.length() - SUFFIX.length());
                        of(node).ifPresent(invited -> all.put(node, invited));
                    }
                }
            }
        }
        return all;
    }

    /** Takes the place of the one that the node had before. */
    void put(InvitationState invited) throws IOException {
        AtomicFile.writeSecret(file(invited.node()), invited.text());
    }

    void end(String node) throws IOException {
        AtomicFile.delete(file(node));
    }

    /** The right to answer those who were invited; null while another process has it. */
    @Nullable FolderLock take() throws IOException {
        Files.createDirectories(folder);
        return FolderLock.tryTake(folder);
    }

    private Path file(String node) {
        return folder.resolve(node + SUFFIX);
    }
}
