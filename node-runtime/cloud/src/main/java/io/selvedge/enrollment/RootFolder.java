// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.RecordKeyFile;
import io.selvedge.disk.SecretFolder;
import io.selvedge.pki.RecordKeys;
import io.selvedge.replication.record.RecordSigner;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;

/**
 * The directory with a fabric's offline root key, which determines the authorities that nodes trust. No node has this key. It is needed only to create or replace an authority.
 */
public record RootFolder(Path folder) {
    /**
     * Generates the root key of a new fabric in a new directory.
     */
    public static RootFolder make(Path folder, SecureRandom random) throws IOException {
        var made = SecretFolder.begin(folder);
        var keys = RecordKeys.generate(random);
        made.put("root.key", keys.toPem());
        made.put("root.pub", keys.recordKey().hex() + "\n");
        made.finish();
        return new RootFolder(folder);
    }

    /**
     * Returns the path of the private key file.
     */
    public Path key() {
        return folder.resolve("root.key");
    }

    public RecordSigner signer() throws IOException {
        return RecordKeyFile.read(key(), "specify the directory created by 'selvedge enroll root'");
    }
}
