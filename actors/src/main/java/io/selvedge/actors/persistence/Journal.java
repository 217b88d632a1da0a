// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.selvedge.socket.LineServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * An open connection to the authority's event journal. The schema is up to date, and this node holds a {@link JournalLock}.
 *
 * <p>Akka Persistence connects with {@link #settings}, and queries and projections use {@link #reads}. This class is thread-safe, and one instance outlives restarts of the actor system.
 */
public final class Journal implements AutoCloseable {
    /**
     * The size of the read connection pool, which matches the number of projection threads in {@code journal.conf}.
     */
    private static final int READERS = 4;

    private final JournalDataSource connector;
    private final JournalLock seat;
    private final HikariDataSource reads;
    private final JournalMembers membership;
    private final @Nullable LineServer exports;
    private volatile boolean left;

    private Journal(JournalDataSource connector, JournalLock seat, JournalModeCheck claim) {
        this.connector = connector;
        this.seat = seat;
        this.reads = pool(connector);
        this.membership = new JournalMembers(reads, claim);
        this.exports =
                connector.settings() instanceof JournalSettings.H2 file
                        ? ExportSocket.open(file, reads)
                        : null;
    }

    /**
     * Connects to the database, migrates its schema and acquires the journal lock. Blocks for at most about ten seconds if the database does not respond.
     *
     * @throws JournalException if the journal cannot be opened; the message names the setting to correct or the action to take
     */
    public static Journal open(JournalSettings settings, JournalModeCheck claim)
            throws JournalException {
        claim.check(settings);
        var connector = JournalDataSource.of(settings);
        var connection = connector.connect();
        try {
            Schema.migrate(connector);
            return new Journal(connector, JournalLock.take(connector, connection, claim), claim);
        } catch (JournalException | RuntimeException failed) {
            leave(connection, failed);
            throw failed;
        }
    }

    private static void leave(Connection connection, Exception failed) {
        try {
            connection.close();
        } catch (SQLException unclosed) {
            failed.addSuppressed(unclosed);
        }
    }

    /**
     * Returns the Akka configuration for persisting events in this journal. The configuration contains the database password.
     */
    public Config settings() {
        var dialect = connector.dialect();
        var slick = "akka-persistence-jdbc.shared-databases.slick.";
        return ConfigFactory.parseMap(
                        Map.of(
                                slick + "profile",
                                dialect.slickProfile,
                                slick + "db.driver",
                                dialect.driver,
                                slick + "db.url",
                                connector.url(),
                                slick + "db.user",
                                connector.user(),
                                slick + "db.password",
                                connector.password(),
                                // H2 commits serially, so a single writer batches all waiting
                                // events into the next commit.
                                "jdbc-journal.parallelism",
                                connector.settings() instanceof JournalSettings.H2 ? 1 : 8,
                                "akka.projection.jdbc.dialect",
                                dialect.projectionDialect),
                        "journal " + connector)
                .withFallback(ConfigFactory.parseResources(Journal.class, "journal.conf"));
    }

    /**
     * Returns a pool of four auto-commit connections for queries and projections.
     */
    public DataSource reads() {
        return reads;
    }

    /**
     * Returns the Akka cluster membership that the cloud nodes record in this journal's database.
     */
    public JournalMembers membership() {
        return membership;
    }

    /**
     * Starts a database transaction for a projection. If no connection is available, this method throws and the projection retries.
     */
    public JournalSession session() {
        try {
            return new JournalSession(reads.getConnection());
        } catch (SQLException unreachable) {
            throw new IllegalStateException("failed to connect to the journal database " + connector, unreachable);
        }
    }

    /**
     * Returns the directory of the H2 file if H2 has closed it, which happens permanently after a failed write. Returns null if the file is open, and always for PostgreSQL, which recovers by itself. Not thread-safe.
     */
    public @Nullable Path closedFile() {
        if (!(connector.settings() instanceof JournalSettings.H2 file)) {
            return null;
        }
        try {
            seat.touch();
            return null;
        } catch (SQLException closed) {
            return left || !DatabaseFaults.isClosed(closed) ? null : file.folder();
        }
    }

    @Override
    public void close() throws JournalException {
        left = true;
        if (exports != null) {
            exports.close();
        }
        reads.close();
        seat.close();
    }

    @Override
    public String toString() {
        return connector.toString();
    }

    private static HikariDataSource pool(JournalDataSource connector) {
        var config = new HikariConfig();
        config.setPoolName("reads");
        config.setDriverClassName(connector.dialect().driver);
        config.setJdbcUrl(connector.url());
        config.setUsername(connector.user());
        config.setPassword(connector.password());
        config.setMaximumPoolSize(READERS);
        config.setMinimumIdle(0);
        config.setConnectionTimeout(5_000);
        config.setInitializationFailTimeout(-1);
        return new HikariDataSource(config);
    }
}
