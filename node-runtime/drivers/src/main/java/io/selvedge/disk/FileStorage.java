// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.disk;

import java.io.IOException;
import java.io.OutputStream;
import java.util.SortedSet;

/**
 * The file operations that a persistent store needs, on the files of one directory.
 *
 * <p>A failed call has no side effects other than those in its documentation. All calls block. Not
 * thread-safe.
 */
public interface FileStorage extends AutoCloseable {

  /** A callback that writes the complete content of a file. */
  @FunctionalInterface
  interface ContentWriter {
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Locks the directory for exclusive use until {@link #close} is called.
   *
   * @throws IOException if the directory is already locked
   */
  void lock() throws IOException;

  /** Returns the names of the files in the directory. */
  SortedSet<String> list() throws IOException;

  /**
   * Reads a whole file.
   *
   * @throws java.nio.file.NoSuchFileException if the file does not exist
   */
  byte[] read(String name) throws IOException;

  /**
   * Reads exactly {@code length} bytes of a file, starting at a byte offset.
   *
   * @throws java.io.EOFException if the file is too short
   */
  byte[] read(String name, long offset, int length) throws IOException;

  /**
   * Appends bytes to a file, creating the file if necessary.
   *
   * <p>The bytes are durable only after {@link #force}. A crash before that can leave any part of
   * them, or zeros in their place. A failed call can also leave a partial write.
   */
  void append(String name, byte[] bytes) throws IOException;

  /**
   * Flushes the content and the directory entry of a file to disk (fsync).
   *
   * <p>After a failure, the state of the bytes appended since the last successful flush is unknown,
   * and retrying does not help. The caller must truncate those bytes.
   */
  void force(String name) throws IOException;

  /**
   * Truncates a file to a length that does not exceed its current size. The change is durable only
   * after {@link #force}.
   */
  void truncate(String name, long length) throws IOException;

  /**
   * Atomically creates or replaces a file. The file is durable when this method returns. A crash or
   * a failure leaves either the complete old content or the complete new content.
   */
  void replace(String name, ContentWriter content) throws IOException;

  /**
   * Deletes a file. The deletion is durable when this method returns. Deleting a missing file is
   * not an error.
   */
  void delete(String name) throws IOException;

  /** Releases the lock on the directory. */
  @Override
  void close() throws IOException;
}
