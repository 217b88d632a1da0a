// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordPublicKey;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.TreeMap;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a journal backup written by {@link BackupWriter}, one row at a time. Do not commit the rows
 * until {@link #next} has returned null, because the checksum is verified only at the end of the
 * file.
 */
public final class BackupReader implements BackupRowSource {
  /** The maximum length of a backup line in bytes, which is larger than any valid row. */
  private static final int MAX_LINE_BYTES = 128 << 20;

  private final String name;
  private final InputStream in;
  private final MessageDigest digest = Digests.sha256();
  private final BackupHeader header;
  private long line;
  private long rows;

  /** One complete line of a backup, as raw bytes and as parsed JSON. */
  private record Line(Bytes bytes, JsonNode json) {}

  /**
   * Opens a backup and reads its header.
   *
   * @param name the name of the backup in error messages
   */
  public BackupReader(String name, InputStream in) throws IOException {
    this.name = name;
    this.in = new BufferedInputStream(in, 1 << 16);
    var text = line();
    var first = text == null ? MissingNode.getInstance() : text.json();
    if (text == null || !first.path(BackupWriter.FORMAT).isInt()) {
      throw new BackupException(
          name
              + " is not an authority backup: specify a file that was created"
              + " by 'selvedge authority export'");
    }
    addToChecksum(text);
    int version = first.path(BackupWriter.FORMAT).intValue();
    if (version != BackupWriter.VERSION) {
      throw new BackupException(
          "backup %s has format version %d, but this build reads only version %d: use the build that created the backup"
              .formatted(name, version, BackupWriter.VERSION));
    }
    this.header = parse(first, BackupReader::header);
  }

  public BackupHeader header() {
    return header;
  }

  /**
   * Returns the next row, or null after the end of the backup has been reached and its checksum has
   * been verified.
   */
  @Override
  public @Nullable BackupRow next() throws IOException {
    var text = line();
    if (text == null) {
      throw truncated(null);
    }
    var json = text.json();
    if (!json.has("sha256")) {
      addToChecksum(text);
      rows++;
      return parse(json, BackupRowCodec::read);
    }
    if (!json.path("sha256").asText().equals(HexFormat.of().formatHex(digest.digest()))
        || json.path("rows").longValue() != rows) {
      throw new BackupException(
          ("backup %s is corrupt: its content does not match the checksum"
                  + " in line %d; use another copy of the backup")
              .formatted(name, line));
    }
    if (in.read() >= 0) {
      throw new BackupException(
          ("backup %s has unexpected data after its final line (line %d):"
                  + " use another copy of the backup")
              .formatted(name, line));
    }
    return null;
  }

  private interface LineParser<T> {
    T of(JsonNode line) throws IOException;
  }

  private <T> T parse(JsonNode text, LineParser<T> parser) throws IOException {
    try {
      return parser.of(text);
    } catch (IOException
        | IllegalArgumentException
        | DateTimeException
        | ArithmeticException wrong) {
      throw corrupt(wrong);
    }
  }

  private static BackupHeader header(JsonNode first) {
    var key = first.path("key");
    var clusterSet = new TreeMap<String, String>();
    first
        .path("clusterSet")
        .properties()
        .forEach(file -> clusterSet.put(file.getKey(), file.getValue().asText()));
    return new BackupHeader(
        first.required("fabric").asText(),
        RecordPublicKey.ofHex(first.required("root").asText()),
        RecordPublicKey.ofHex(first.required("authority").asText()),
        Instant.parse(first.required("takenAt").asText()),
        key.isObject()
            ? new PassphraseEncryptedSecret(
                key.required("cost").intValue(),
                Bytes.ofHex(key.required("salt").asText()),
                Bytes.ofHex(key.required("nonce").asText()),
                Bytes.ofHex(key.required("sealed").asText()))
            : null,
        clusterSet);
  }

  /**
   * Reads the next line, or returns null at the end of the file. A line without a terminating
   * newline is reported as a truncated backup.
   */
  private @Nullable Line line() throws IOException {
    var bytes = new ByteArrayOutputStream(512);
    try {
      for (int next = in.read(); next != '\n'; next = in.read()) {
        if (next < 0 && bytes.size() == 0) {
          return null;
        }
        if (next < 0) {
          throw truncated(null);
        }
        if (bytes.size() == MAX_LINE_BYTES) {
          throw corrupt(new IOException("the line exceeds the maximum length"));
        }
        bytes.write(next);
      }
    } catch (EOFException inGzip) {
      throw truncated(inGzip);
    } catch (ZipException inGzip) {
      throw corrupt(inGzip);
    }
    line++;
    try {
      return new Line(
          Bytes.of(bytes.toByteArray()), BackupRowCodec.JSON.readTree(bytes.toByteArray()));
    } catch (IOException | NumberFormatException noJson) {
      throw corrupt(noJson);
    }
  }

  private BackupException truncated(@Nullable Exception cause) {
    return new BackupException(
        ("backup %s is truncated after line %d, and its checksum line is"
                + " missing; use another copy of the backup")
            .formatted(name, line),
        cause);
  }

  private BackupException corrupt(Exception cause) {
    var why = String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
    return new BackupException(
        "backup %s is corrupt at line %d (%s): use another copy of the backup"
            .formatted(name, Math.max(line, 1), why),
        cause);
  }

  private void addToChecksum(Line text) {
    digest.update(text.bytes().toArray());
    digest.update((byte) '\n');
  }
}
