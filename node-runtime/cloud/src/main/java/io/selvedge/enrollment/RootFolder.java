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
 * The folder of a fabric's offline root: the key that says which authority every node believes. No
 * node has it; it is fetched when an authority is made or replaced.
 */
public record RootFolder(Path folder) {
    /** Makes the root of a new fabric. */
    public static RootFolder make(Path folder, SecureRandom random) throws IOException {
        var made = SecretFolder.begin(folder);
        var keys = RecordKeys.generate(random);
        made.put("root.key", keys.toPem());
        made.put("root.pub", keys.recordKey().hex() + "\n");
        made.finish();
        return new RootFolder(folder);
    }

    /** The file of the private key. */
    public Path key() {
        return folder.resolve("root.key");
    }

    public RecordSigner signer() throws IOException {
        return RecordKeyFile.read(key(), "name the folder that 'enrol root' made");
    }
}
