// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.selvedge.model.Digests;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;

/**
 * Writes a journal backup as JSON lines: a {@link BackupHeader}, one line per row, and a final line
 * with the row count and the SHA-256 checksum of all preceding bytes. The backup is invalid until
 * {@link #finish} has been called.
 */
public final class BackupWriter {
  static final String FORMAT = "selvedgeAuthorityBackup";
  static final int VERSION = 2;

  private final OutputStream out;
  private final MessageDigest digest = Digests.sha256();
  private long rows;

  /** Starts a backup by writing its header. This writer never closes the stream. */
  public BackupWriter(OutputStream out, BackupHeader header) throws IOException {
    this.out = out;
    var line = BackupRowCodec.JSON.createObjectNode();
    line.put(FORMAT, VERSION);
    line.put("fabric", header.fabric());
    line.put("root", header.root().hex());
    line.put("authority", header.authority().hex());
    line.put("takenAt", header.takenAt().toString());
    var key = header.key();
    if (key != null) {
      line.putObject("key")
          .put("kdf", "scrypt")
          .put("cost", key.cost())
          .put("salt", key.salt().hex())
          .put("cipher", "AES-256-GCM")
          .put("nonce", key.nonce().hex())
          .put("sealed", key.sealed().hex());
    }
    if (!header.clusterSet().isEmpty()) {
      header.clusterSet().forEach(line.putObject("clusterSet")::put);
    }
    write(line);
  }

  public void write(BackupRow row) throws IOException {
    write(BackupRowCodec.write(row));
    rows++;
  }

  /** Completes the backup by writing the row count and the checksum, and flushes the stream. */
  public void finish() throws IOException {
    var last = BackupRowCodec.JSON.createObjectNode();
    last.put("rows", rows);
    last.put("sha256", HexFormat.of().formatHex(digest.digest()));
    write(last);
    out.flush();
  }

  private void write(JsonNode line) throws IOException {
    byte[] bytes = BackupRowCodec.JSON.writeValueAsBytes(line);
    out.write(bytes);
    out.write('\n');
    digest.update(bytes);
    digest.update((byte) '\n');
  }
}
