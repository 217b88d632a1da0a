// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.selvedge.socket.LineProtocolServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * An open connection to the authority's event journal. The schema is up to date, and this node
 * holds a {@link JournalLock}.
 *
 * <p>Akka Persistence connects with {@link #settings}, and queries and projections use {@link
 * #reads}. This class is thread-safe, and one instance outlives restarts of the actor system.
 */
public final class JournalDatabase implements AutoCloseable {
  /**
   * The size of the read connection pool, which matches the number of projection threads in {@code
   * journal.conf}.
   */
  private static final int READ_POOL_SIZE = 4;

  private final JournalDataSource dataSource;
  private final JournalLock lock;
  private final HikariDataSource reads;
  private final JdbcAkkaMemberHeartbeats membership;
  private final @Nullable LineProtocolServer exports;
  private final @Nullable H2Compactor compactor;
  private volatile boolean isClosed;

  private JournalDatabase(
      JournalDataSource dataSource, Connection connection, CloudNodeCountCheck mode)
      throws JournalException {
    this.dataSource = dataSource;
    this.lock = JournalLock.acquire(dataSource, connection, mode);
    this.reads = pool(dataSource);
    this.membership = new JdbcAkkaMemberHeartbeats(reads, mode);
    this.exports =
        dataSource.settings() instanceof JournalSettings.H2 file
            ? JournalBackupSocketServer.open(file, reads)
            : null;
    this.compactor =
        dataSource.settings() instanceof JournalSettings.H2 ? H2Compactor.start(connection) : null;
  }

  /**
   * Connects to the database, migrates its schema and acquires the journal lock. Blocks for at most
   * about ten seconds if the database does not respond.
   *
   * @throws JournalException if the journal cannot be opened; the message names the setting to
   *     correct or the action to take
   */
  public static JournalDatabase open(JournalSettings settings, CloudNodeCountCheck mode)
      throws JournalException {
    mode.check(settings);
    var dataSource = JournalDataSource.of(settings);
    var connection = dataSource.connect();
    try {
      JournalSchema.migrate(dataSource);
      return new JournalDatabase(dataSource, connection, mode);
    } catch (JournalException | RuntimeException failed) {
      closeAfterFailure(connection, failed);
      throw failed;
    }
  }

  private static void closeAfterFailure(Connection connection, Exception failed) {
    try {
      connection.close();
    } catch (SQLException unclosed) {
      failed.addSuppressed(unclosed);
    }
  }

  /**
   * Returns the Akka configuration for persisting events in this journal. The configuration
   * contains the database password.
   */
  public Config settings() {
    var dialect = dataSource.dialect();
    var slick = "akka-persistence-jdbc.shared-databases.slick.";
    return ConfigFactory.parseMap(
            Map.of(
                slick + "profile",
                dialect.slickProfile,
                slick + "db.driver",
                dialect.driver,
                slick + "db.url",
                dataSource.url(),
                slick + "db.user",
                dataSource.user(),
                slick + "db.password",
                dataSource.password(),
                // H2 runs one commit at a time, so use a single writer, which
                // batches all waiting events into its next commit.
                "jdbc-journal.parallelism",
                dataSource.settings() instanceof JournalSettings.H2 ? 1 : 8,
                "akka.projection.jdbc.dialect",
                dialect.projectionDialect),
            "journal " + dataSource)
        .withFallback(ConfigFactory.parseResources(JournalDatabase.class, "journal.conf"));
  }

  /** Returns whether the database runs in this process, so that no other node can use it. */
  public boolean isEmbedded() {
    return dataSource.settings() instanceof JournalSettings.H2;
  }

  /** Returns a pool of four auto-commit connections for queries and projections. */
  public DataSource reads() {
    return reads;
  }

  /** Returns the Akka cluster membership that the cloud nodes record in this journal's database. */
  public JdbcAkkaMemberHeartbeats membership() {
    return membership;
  }

  /**
   * Starts a database transaction for a projection. If no connection is available, this method
   * throws and the projection retries.
   */
  public ProjectionJdbcSession session() {
    try {
      return new ProjectionJdbcSession(reads.getConnection());
    } catch (SQLException unreachable) {
      throw new IllegalStateException(
          "failed to connect to the journal database " + dataSource, unreachable);
    }
  }

  /**
   * Checks whether H2 has closed the journal file, as it does permanently after a failed write. Not
   * thread-safe.
   *
   * @return the directory of the closed file; null if the file is open, and always null for
   *     PostgreSQL, which recovers by itself
   */
  public @Nullable Path closedFile() {
    if (!(dataSource.settings() instanceof JournalSettings.H2 file)) {
      return null;
    }
    try {
      lock.checkReadable();
      return null;
    } catch (SQLException closed) {
      return isClosed || !DatabaseErrors.isClosed(closed) ? null : file.directory();
    }
  }

  @Override
  public void close() throws JournalException {
    isClosed = true;
    if (exports != null) {
      exports.close();
    }
    if (compactor != null) {
      compactor.close();
    }
    reads.close();
    lock.close();
  }

  @Override
  public String toString() {
    return dataSource.toString();
  }

  private static HikariDataSource pool(JournalDataSource dataSource) {
    var config = new HikariConfig();
    config.setPoolName("reads");
    config.setDriverClassName(dataSource.dialect().driver);
    config.setJdbcUrl(dataSource.url());
    config.setUsername(dataSource.user());
    config.setPassword(dataSource.password());
    config.setMaximumPoolSize(READ_POOL_SIZE);
    config.setMinimumIdle(0);
    config.setConnectionTimeout(5_000);
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }
}
