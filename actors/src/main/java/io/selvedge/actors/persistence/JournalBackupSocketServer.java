// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.backup.BackupReader;
import io.selvedge.actors.backup.BackupWriter;
import io.selvedge.failure.FailureReporter;
import io.selvedge.socket.LineProtocolClient;
import io.selvedge.socket.LineProtocolServer;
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
 * Serves backups of an H2 journal while it is in use, because only one process can open the file.
 * The server listens on a Unix socket in the journal's directory that only the file's owner can
 * use. The client sends the backup's header line and receives the complete backup.
 */
final class JournalBackupSocketServer {
  private static final Logger LOG = LoggerFactory.getLogger(JournalBackupSocketServer.class);

  /**
   * The client's timeout for a backup. The database may need a long time to return the first row.
   */
  private static final Duration EXPORT_TIMEOUT = Duration.ofMinutes(10);

  private JournalBackupSocketServer() {}

  /**
   * Starts the backup server. Returns null if the socket cannot be opened; the node then runs
   * normally, but must be stopped for a backup.
   */
  static @Nullable LineProtocolServer open(JournalSettings.H2 file, DataSource reads) {
    try {
      return LineProtocolServer.open(path(file), (header, out) -> serveBackup(reads, header, out));
    } catch (IOException | UnsupportedOperationException failed) {
      new FailureReporter("backup", "restart the node agent")
          .persists("backups are not possible while this node runs", failed);
      return null;
    }
  }

  /**
   * Copies a backup from the process that has the H2 file open. Returns false if no process is
   * listening on the socket.
   */
  static boolean copy(JournalSettings.H2 file, String header, OutputStream out) throws IOException {
    try {
      new LineProtocolClient(path(file), EXPORT_TIMEOUT).request(header, out);
      return true;
    } catch (ConnectException notListening) {
      return false;
    }
  }

  private static Path path(JournalSettings.H2 file) {
    return file.directory().resolve("export.sock");
  }

  /**
   * Writes a backup to a client. A failure is only logged, because the client detects it by the
   * missing checksum line.
   */
  private static void serveBackup(DataSource reads, String line, OutputStream client)
      throws IOException {
    var request = new ByteArrayInputStream((line + "\n").getBytes(StandardCharsets.UTF_8));
    var header = new BackupReader("request", request).header();
    try (var connection = reads.getConnection()) {
      var out = new BufferedOutputStream(client, 1 << 16);
      var writer = new BackupWriter(out, header);
      JournalBackups.write(connection, JournalDataSource.Dialect.H2, writer);
      writer.finish();
    } catch (IOException | SQLException failed) {
      LOG.warn("failed to complete a journal backup", failed);
    }
  }
}
