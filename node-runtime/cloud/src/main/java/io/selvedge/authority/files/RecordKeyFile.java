// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.file.SecretFile;
import io.selvedge.pki.RecordKeys;
import io.selvedge.replication.record.RecordSigner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * An Ed25519 private key in a PKCS#8 PEM file (RFC 8410), read as the signer that it makes. Nobody
 * but its owner may open it.
 */
public final class RecordKeyFile {
    private RecordKeyFile() {}

    /** Reads one that somebody may yet have to put there. */
    public static RecordSigner read(Path file, String ifMissing) throws IOException {
        if (!Files.exists(file)) {
            throw new IOException("%s is missing: %s".formatted(file, ifMissing));
        }
        return read(file);
    }

    public static RecordSigner read(Path file) throws IOException {
        try {
            var keys = RecordKeys.fromPem(SecretFile.text(file));
            return new RecordSigner(keys.privateKey(), keys.recordKey());
        } catch (IllegalArgumentException notAKey) {
            throw new IOException(file + " holds no Ed25519 key; write one there", notAKey);
        }
    }
}
