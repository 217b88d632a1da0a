// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.persistence;

import io.selvedge.model.IpAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The location of the authority's journal database, parsed from the setting {@value #FIELD}. */
public sealed interface JournalSettings {
  String FIELD = "selvedge.node.authority.journal";
  String PASSWORD_FIELD = "selvedge.node.authority.password-file";

  /** A journal in an embedded H2 file, which only one cloud node can use. */
  record H2(Path directory) implements JournalSettings {
    @Override
    public String toString() {
      return "h2:" + directory;
    }
  }

  /**
   * A journal on a PostgreSQL server, used by one cloud node or shared by at least three.
   *
   * @param options the JDBC driver options, such as {@code sslmode}, {@code sslrootcert} and {@code
   *     currentSchema}
   * @param passwordFile the file from which the password is read when connecting, or null if the
   *     server requires no password
   */
  record PostgreSql(
      String host,
      int port,
      String database,
      String user,
      SortedMap<String, String> options,
      @Nullable Path passwordFile)
      implements JournalSettings {
    private static final List<String> OPTIONS =
        List.of("sslmode", "sslrootcert", "sslcert", "sslkey", "currentSchema");

    public PostgreSql {
      options = new TreeMap<>(options);
      for (var name : options.keySet()) {
        require(
            OPTIONS.contains(name),
            "has the unknown parameter '%s'; the supported parameters are user, %s"
                .formatted(name, String.join(", ", OPTIONS)));
      }
      if (!isLoopback(host)) {
        var mode = options.computeIfAbsent("sslmode", _ -> "verify-full");
        require(
            Set.of("verify-full", "verify-ca").contains(mode),
            ("has sslmode=%s, which does not verify the server's identity; for a remote server, use"
                    + " sslmode=verify-full with sslrootcert=<path of the server's CA certificate>")
                .formatted(mode));
      }
    }

    @Override
    public String toString() {
      return "postgresql://%s:%d/%s?user=%s".formatted(host, port, database, user);
    }
  }

  /**
   * Parses the journal setting.
   *
   * @param journal {@code h2}, {@code h2:<directory>} or {@code
   *     postgresql://host[:port]/database?user=name[&sslrootcert=file]}
   * @param passwordFile the path of the password file, or blank for none
   * @param dataDir the directory under which the journal is stored if {@code h2} has no directory
   * @throws IllegalArgumentException if the setting is invalid; the message explains the fix
   */
  static JournalSettings parse(String journal, String passwordFile, Path dataDir) {
    if (journal.equals("h2") || journal.startsWith("h2:")) {
      require(
          passwordFile.isBlank(),
          "specifies an H2 file, which has no password: leave " + PASSWORD_FIELD + " empty");
      var directory = journal.substring(Math.min(3, journal.length())).strip();
      return new H2(
          (directory.isEmpty() ? dataDir.resolve("journal") : Path.of(directory)).toAbsolutePath());
    }
    require(
        journal.startsWith("postgresql://"),
        "is '%s', but must be h2, h2:<directory> or postgresql://host:port/database?user=name"
            .formatted(journal));
    return postgreSql(journal, passwordFile.isBlank() ? null : Path.of(passwordFile));
  }

  private static PostgreSql postgreSql(String journal, @Nullable Path passwordFile) {
    URI uri;
    try {
      uri = new URI(journal);
    } catch (URISyntaxException invalid) {
      throw new IllegalArgumentException(FIELD + " " + invalid.getMessage(), invalid);
    }
    var options = query(uri);
    require(
        uri.getUserInfo() == null && !options.containsKey("password"),
        "must not contain a password; store the password in a file with"
            + " mode 600 and specify that file in "
            + PASSWORD_FIELD);
    var user = options.getOrDefault("user", "");
    options.remove("user");
    var database = uri.getPath() == null ? "" : uri.getPath().replaceFirst("^/", "");
    require(uri.getHost() != null, "does not specify a host");
    require(!database.isEmpty(), "does not specify a database after the host");
    require(!user.isEmpty(), "does not specify a user: append ?user=name");
    int port = uri.getPort() < 0 ? 5432 : uri.getPort();
    return new PostgreSql(uri.getHost(), port, database, user, options, passwordFile);
  }

  private static SortedMap<String, String> query(URI uri) {
    var options = new TreeMap<String, String>();
    var query = uri.getQuery();
    for (var part : query == null ? new String[0] : query.split("&", -1)) {
      int equals = part.indexOf('=');
      require(equals > 0, "has the invalid parameter '" + part + "': expected name=value");
      options.put(part.substring(0, equals), part.substring(equals + 1));
    }
    return options;
  }

  private static boolean isLoopback(String host) {
    if (host.equals("localhost")) {
      return true;
    }
    try {
      var literal = host.replaceAll("^\\[|]$", "");
      return IpAddress.parse(literal).toInetAddress().isLoopbackAddress();
    } catch (IllegalArgumentException notAnAddress) {
      return false;
    }
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(FIELD + " " + problem);
    }
  }
}
