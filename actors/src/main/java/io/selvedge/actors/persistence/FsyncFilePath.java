// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.io.IOException;
import java.nio.channels.FileChannel;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;

/**
 * An H2 file system that syncs every write to disk, selected with {@code jdbc:h2:forced:<path>}. H2
 * does not sync by default. If a power failure undid a commit, the authority could publish two
 * different records with the same version.
 */
public final class FsyncFilePath extends FilePathWrapper {
    static final String SCHEME = "forced";

    /** Creates an instance. H2 calls this constructor by reflection. */
    public FsyncFilePath() {}

    static void register() {
        FilePath.register(new FsyncFilePath());
    }

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
        return super.open(mode.equals("rw") ? "rwd" : mode);
    }
}
