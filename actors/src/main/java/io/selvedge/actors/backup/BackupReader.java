// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import io.selvedge.model.RecordKey;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;

/**
 * Reads a journal backup written by {@link BackupWriter}, one row at a time. Do not commit the rows until {@link #next} has returned null, because the checksum is verified only at the end of the file.
 */
public final class BackupReader implements Rows {
    /**
     * The maximum length of a backup line in bytes, which is larger than any valid row.
     */
    private static final int LINE_MAX = 128 << 20;

    private final String name;
    private final InputStream in;
    private final MessageDigest digest = Digests.sha256();
    private final BackupHead head;
    private long line;
    private long rows;

    /**
     * One complete line of a backup, as raw bytes and as parsed JSON.
     */
    private record Line(Bytes bytes, JsonNode says) {}

    /**
     * Opens a backup and reads its header.
     *
     * @param name the name of the backup in error messages
     */
    public BackupReader(String name, InputStream in) throws IOException {
        this.name = name;
        this.in = new BufferedInputStream(in, 1 << 16);
        var text = line();
        var first = text == null ? MissingNode.getInstance() : text.says();
        if (text == null || !first.path(BackupWriter.FORMAT).isInt()) {
            throw new BackupException(
                    name + " is not an authority backup: specify a file that was created" + " by 'selvedge authority export'");
        }
        count(text);
        int version = first.path(BackupWriter.FORMAT).intValue();
        if (version != BackupWriter.VERSION) {
            throw new BackupException(
                    ("backup %s has format version %d, but this release reads only" + " version %d: use the release that created the backup")
                            .formatted(name, version, BackupWriter.VERSION));
        }
        this.head = understood(first, BackupReader::head);
    }

    public BackupHead head() {
        return head;
    }

    /**
     * Returns the next row, or null after the end of the backup has been reached and its checksum has been verified.
     */
    @Override
    public @Nullable Row next() throws IOException {
        var text = line();
        if (text == null) {
            throw cutOff(null);
        }
        var says = text.says();
        if (!says.has("sha256")) {
            count(text);
            rows++;
            return understood(says, RowText::read);
        }
        if (!says.path("sha256").asText().equals(HexFormat.of().formatHex(digest.digest()))
                || says.path("rows").longValue() != rows) {
            throw new BackupException(
                    ("backup %s is corrupt: its content does not match the checksum" + " in line %d; use another copy of the backup")
                            .formatted(name, line));
        }
        if (in.read() >= 0) {
            throw new BackupException(
                    ("backup %s has unexpected data after its final line (line %d):" + " use another copy of the backup")
                            .formatted(name, line));
        }
        return null;
    }

    private interface Meaning<T> {
        T of(JsonNode line) throws IOException;
    }

    private <T> T understood(JsonNode text, Meaning<T> meaning) throws IOException {
        try {
            return meaning.of(text);
        } catch (IOException
                | IllegalArgumentException
                | DateTimeException
                | ArithmeticException wrong) {
            throw damaged(wrong);
        }
    }

    private static BackupHead head(JsonNode first) {
        var key = first.path("key");
        return new BackupHead(
                first.required("fabric").asText(),
                RecordKey.ofHex(first.required("root").asText()),
                RecordKey.ofHex(first.required("authority").asText()),
                Instant.parse(first.required("takenAt").asText()),
                key.isObject()
                        ? new SealedKey(
                                key.required("cost").intValue(),
                                Bytes.ofHex(key.required("salt").asText()),
                                Bytes.ofHex(key.required("nonce").asText()),
                                Bytes.ofHex(key.required("sealed").asText()))
                        : null);
    }

    /**
     * Reads the next line, or returns null at the end of the file. A line without a terminating newline is reported as a truncated backup.
     */
    private @Nullable Line line() throws IOException {
        var bytes = new ByteArrayOutputStream(512);
        try {
            for (int next = in.read(); next != '\n'; next = in.read()) {
                if (next < 0 && bytes.size() == 0) {
                    return null;
                }
                if (next < 0) {
                    throw cutOff(null);
                }
                if (bytes.size() == LINE_MAX) {
                    throw damaged(new IOException("the line exceeds the maximum length"));
                }
                bytes.write(next);
            }
        } catch (EOFException inGzip) {
            throw cutOff(inGzip);
        } catch (ZipException inGzip) {
            throw damaged(inGzip);
        }
        line++;
        try {
            return new Line(
                    Bytes.of(bytes.toByteArray()), RowText.JSON.readTree(bytes.toByteArray()));
        } catch (IOException | NumberFormatException noJson) {
            throw damaged(noJson);
        }
    }

    private BackupException cutOff(@Nullable Exception cause) {
        return new BackupException(
                ("backup %s is truncated after line %d, and its checksum line is" + " missing; use another copy of the backup")
                        .formatted(name, line),
                cause);
    }

    private BackupException damaged(Exception cause) {
        var why = String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
        return new BackupException(
                "backup %s is corrupt at line %d (%s): use another copy of the backup"
                        .formatted(name, Math.max(line, 1), why),
                cause);
    }

    private void count(Line text) {
        digest.update(text.bytes().toArray());
        digest.update((byte) '\n');
    }
}
