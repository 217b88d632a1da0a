// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import java.io.IOException;
import java.nio.channels.FileChannel;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;

/**
 * An H2 file system that syncs every write to disk, selected with {@code jdbc:h2:forced:<path>}. H2
 * does not sync by default, so a power failure could undo a commit. The authority would then forget
 * a record that it had already published, and could reuse its version number for a different
 * record.
 */
public final class H2FsyncFileSystem extends FilePathWrapper {
  static final String SCHEME = "forced";

  /** Creates an instance. H2 calls this constructor by reflection. */
  public H2FsyncFileSystem() {}

  static void register() {
    FilePath.register(new H2FsyncFileSystem());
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
