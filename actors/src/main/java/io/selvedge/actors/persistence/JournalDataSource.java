// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.actors.persistence.JournalSettings.H2;
import io.selvedge.actors.persistence.JournalSettings.PostgreSql;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;
import java.util.stream.Collectors;
import org.h2.engine.Constants;

/**
 * The JDBC connection parameters of a journal database. {@code toString} never includes the
 * password.
 */
record JournalDataSource(
    JournalSettings settings, Dialect dialect, String url, String user, String password) {
  /**
   * The PostgreSQL option that aborts a transaction after it has been idle for five seconds. A
   * cloud node that freezes during a transaction retains its lock on an entity's next journal row.
   * Without the timeout, the cloud node that takes over the entity could not write events.
   */
  private static final String IDLE_TRANSACTION_OPTION = "-c idle_in_transaction_session_timeout=5s";

  /** The first login loads the classes for TLS and SCRAM, which takes seconds on a busy host. */
  private static volatile boolean hasConnected;

  /**
   * The settings that differ between H2 and PostgreSQL, for each library that accesses the journal.
   */
  enum Dialect {
    H2(
        "h2",
        H2Driver.class.getName(),
        "slick.jdbc.H2Profile$",
        "h2-dialect",
        "ALTER TABLE event_journal ALTER COLUMN ordering RESTART WITH ",
        Constants.TRANSACTION_SNAPSHOT),
    POSTGRESQL(
        "postgresql",
        "org.postgresql.Driver",
        "slick.jdbc.PostgresProfile$",
        "postgres-dialect",
        "ALTER SEQUENCE event_journal_ordering_seq RESTART WITH ",
        Connection.TRANSACTION_REPEATABLE_READ);

    final String migrations;
    final String driver;
    final String slickProfile;
    final String projectionDialect;

    /**
     * The SQL statement that sets the ordering number of the next event. The caller appends the
     * number.
     */
    final String restartOrderingSql;

    /**
     * The transaction isolation level that provides a consistent snapshot without phantom reads.
     */
    final int snapshotIsolation;

    Dialect(
        String directory,
        String driver,
        String slickProfile,
        String projectionDialect,
        String restartOrderingSql,
        int snapshotIsolation) {
      this.migrations = "classpath:io/selvedge/actors/persistence/" + directory;
      this.driver = driver;
      this.slickProfile = slickProfile;
      this.projectionDialect = projectionDialect;
      this.restartOrderingSql = restartOrderingSql;
      this.snapshotIsolation = snapshotIsolation;
    }
  }

  /**
   * Creates the connection parameters. This also creates the directory of an H2 file, or reads the
   * password file for PostgreSQL.
   */
  static JournalDataSource of(JournalSettings settings) throws JournalException {
    return switch (settings) {
      case H2 file -> ofFile(file);
      case PostgreSql server ->
          new JournalDataSource(
              server, Dialect.POSTGRESQL, url(server), server.user(), password(server));
    };
  }

  Connection connect() throws JournalException {
    try {
      var connection =
          DriverManager.getConnection(
              hasConnected ? url : url.replace("loginTimeout=5", "loginTimeout=30"),
              user,
              password);
      if (dialect == Dialect.POSTGRESQL) {
        hasConnected = true;
      }
      return connection;
    } catch (SQLException failed) {
      throw DatabaseErrors.explain(settings, failed);
    }
  }

  @Override
  public String toString() {
    return settings.toString();
  }

  private static JournalDataSource ofFile(H2 file) throws JournalException {
    H2FsyncFileSystem.register();
    try {
      SecretFile.createDirectories(file.directory());
      SecretFile.requirePrivate(SecretFile.makePrivate(file.directory()));
    } catch (IOException failed) {
      throw new JournalException(
          "%s: cannot use directory %s: %s"
              .formatted(JournalSettings.FIELD, file.directory(), failed.getMessage()),
          failed);
    }
    // WRITE_DELAY=0 writes a commit before it returns instead of half a second later. The async
    // file system prevents a thread interrupt from closing the file for the whole process.
    // DATABASE_TO_UPPER=FALSE is needed because the Akka plugin quotes some lower-case names.
    // MAX_LENGTH_INPLACE_LOB stores events in their rows. By default, H2 stores a value of more
    // than 256 bytes separately, which costs further index entries and disk writes.
    var url =
        ("jdbc:h2:%s:async:%s;WRITE_DELAY=0;DATABASE_TO_UPPER=FALSE;DB_CLOSE_ON_EXIT=FALSE"
                + ";MAX_LENGTH_INPLACE_LOB=16384")
            .formatted(H2FsyncFileSystem.SCHEME, file.directory().resolve("journal"));
    return new JournalDataSource(file, Dialect.H2, url, "", "");
  }

  private static String url(PostgreSql server) {
    var options =
        server.options().entrySet().stream()
            .map(Map.Entry::toString)
            .map(option -> "&" + URLEncoder.encode(option, StandardCharsets.UTF_8))
            .map(option -> option.replaceFirst("%3D", "="))
            .collect(Collectors.joining());
    return "jdbc:postgresql://%s:%d/%s?ApplicationName=selvedge&connectTimeout=5&loginTimeout=5"
            .formatted(server.host(), server.port(), server.database())
        + "&tcpKeepAlive=true"
        + "&sslfactory="
        + Tls13SocketFactory.class.getName()
        + "&options="
        + URLEncoder.encode(IDLE_TRANSACTION_OPTION, StandardCharsets.UTF_8)
        + options;
  }

  private static String password(PostgreSql server) throws JournalException {
    var file = server.passwordFile();
    if (file == null) {
      return "";
    }
    try {
      return SecretFile.text(file);
    } catch (FileSystemException unreadable) {
      throw new JournalException(
          ("%s: cannot read password file %s: make sure that it is"
                  + " readable and contains the password for %s")
              .formatted(JournalSettings.PASSWORD_FIELD, file, server),
          unreadable);
    } catch (IOException invalid) {
      throw new JournalException(
          "%s: %s".formatted(JournalSettings.PASSWORD_FIELD, invalid.getMessage()), invalid);
    }
  }
}
