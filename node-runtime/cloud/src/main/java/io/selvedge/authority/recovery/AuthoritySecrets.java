// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.recovery;

import io.selvedge.authority.files.AuthorityFolders;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What of an authority nobody could make again: its record key, and the CA of the nodes'
 * certificates. As one text they are PEM after PEM.
 *
 * @param files the record key first; the others where a folder of an authority is
 */
public record AuthoritySecrets(List<Path> files) {
    private static final Pattern END = Pattern.compile("(?<=-----END [A-Z ]{1,30}-----\n)");

    public AuthoritySecrets {
        files = List.copyOf(files);
    }

    static AuthoritySecrets of(Path key, @Nullable AuthorityFolders folders) {
        return new AuthoritySecrets(
                folders == null
                        ? List.of(key)
                        : List.of(
                                key,
                                folders.state().resolve(AuthorityFolders.CA_KEY),
                                folders.state().resolve(AuthorityFolders.CA_CERTIFICATE)));
    }

    /** Whether the CA is here, too. */
    public boolean areWhole() {
        return files.size() > 1 && files.stream().allMatch(Files::exists);
    }

    /** All of them, or the record key alone where the CA is not whole. */
    Bytes read() throws IOException {
        var text = new StringBuilder();
        for (var file : areWhole() ? files : files.subList(0, 1)) {
            text.append(text(file)).append('\n');
        }
        return Bytes.of(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Puts each where none is, or the same one; readable by its owner alone from the start. */
    void put(String text) throws IOException {
        var texts = END.splitAsStream(text).toList();
        for (int i = 0; i < Math.min(texts.size(), files.size()); i++) {
            var file = files.get(i);
            if (Files.notExists(file)) {
                Files.createDirectories(
                        file.toAbsolutePath().resolveSibling(""),
                        PosixFilePermissions.asFileAttribute(
                                PosixFilePermissions.fromString("rwx------")));
                AtomicFile.writeSecret(file, texts.get(i));
            } else if (!text(file).equals(texts.get(i).strip())) {
                throw new IOException(
                        "%s holds another key: move it away, unless it is newer than the backup; then leave --with-key out"
                                .formatted(file));
            }
        }
    }

    private static String text(Path file) throws IOException {
        return file.endsWith(AuthorityFolders.CA_CERTIFICATE)
                ? BoundedFile.text(file, SecretFile.KEY_MAX).strip()
                : SecretFile.text(file);
    }
}
