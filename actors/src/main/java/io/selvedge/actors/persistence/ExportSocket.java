// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.backup.BackupWriter;
import io.selvedge.socket.LineClient;
import io.selvedge.socket.LineServer;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a backup is taken of an H2 file, which one process alone can read, while it is in use: on a
 * Unix socket beside the file, for the file's owner. The client sends the head that the backup is
 * to have, which is a line, and is sent the backup.
 */
final class ExportSocket {
    private static final Logger LOG = LoggerFactory.getLogger(ExportSocket.class);

    /** The database may read long before it gives the first row. */
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    private ExportSocket() {}

    /** Null where it cannot be: then backups wait for the node to end, and all else goes on. */
    static @Nullable LineServer open(JournalSettings.H2 file, DataSource reads) {
        try {
            return LineServer.open(path(file), (head, out) -> answer(reads, head, out));
        } catch (IOException | UnsupportedOperationException refused) {
            LOG.atWarn().setCause(refused).log("no backups of the journal while this node runs");
            return null;
        }
    }

    /** Sends a backup from the process that has the file; false when there is none. */
    static boolean copy(JournalSettings.H2 file, String head, OutputStream out) throws IOException {
        try {
            new LineClient(path(file), PATIENCE).ask(head, out);
            return true;
        } catch (ConnectException nobody) {
            return false;
        }
    }

    private static Path path(JournalSettings.H2 file) {
        return file.folder().resolve("export.sock");
    }

    /** A client that lacks the last line knows that it has no backup. */
    private static void answer(DataSource reads, String line, OutputStream client)
            throws IOException {
        var request = new ByteArrayInputStream((line + "\n").getBytes(StandardCharsets.UTF_8));
        var head = new BackupReader("request", request).head();
        try (var connection = reads.getConnection()) {
            var out = new BufferedOutputStream(client, 1 << 16);
            var writer = new BackupWriter(out, head);
            JournalRows.write(connection, JournalDataSource.Dialect.H2, writer);
            writer.finish();
        } catch (IOException | SQLException failed) {
            LOG.atWarn().setCause(failed).log("a backup of the journal was not finished");
        }
    }
}
