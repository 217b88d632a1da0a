// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A private copy of the Secret with the address and credentials of PostgreSQL. The authority keeps
 * the copy, so that it still finds its journal after a rollback has removed the Secret's volume.
 */
public record DatabaseSecret(Path directory) {
  /** The environment variable with the path at which the Secret is mounted. */
  public static final String VARIABLE = "SELVEDGE_DATABASE";

  private static final String CA = "ca.crt";
  private static final String PASSWORD = "password";

  /** Returns the copy in an authority directory. */
  public static DatabaseSecret in(Path authority) {
    return new DatabaseSecret(authority.resolve(".database"));
  }

  /** Copies a mounted Secret, whose keys {@code username} and {@code password} override its URI. */
  public DatabaseSecret copyFrom(Path mounted) throws IOException {
    URI uri;
    try {
      uri = new URI(read(mounted, "uri", ""));
    } catch (URISyntaxException _) {
      uri = URI.create(""); // The exception would reveal the password.
    }
    var user = Objects.toString(uri.getUserInfo(), "").split(":", 2);
    var name = read(mounted, "username", user[0]);
    if (uri.getHost() == null
        || !String.valueOf(uri.getScheme()).matches("postgres(ql)?")
        || name.isEmpty()) {
      throw new IOException(
          "the database's Secret needs the keys uri (postgresql://HOST:PORT/DATABASE), username,"
              + " password and ca.crt");
    }
    var url =
        "postgresql://%s%s?user=%s%s"
            .formatted(
                uri.getRawAuthority().replaceFirst(".*@", ""),
                uri.getRawPath(),
                URLEncoder.encode(name, StandardCharsets.UTF_8),
                uri.getRawQuery() == null ? "" : "&" + uri.getRawQuery());
    var _ = parse(url);
    SecretFile.createDirectories(directory);
    AtomicFile.writeSecret(directory.resolve(CA), read(mounted, CA, ""));
    AtomicFile.writeSecret(
        directory.resolve(PASSWORD), read(mounted, PASSWORD, user.length == 2 ? user[1] : ""));
    AtomicFile.writeSecret(directory.resolve("url"), url);
    return this;
  }

  public JournalSettings journal() throws IOException {
    var ca = directory.resolve(CA);
    return parse(
        SecretFile.text(directory.resolve("url"))
            + (Files.size(ca) > 0 ? "&sslrootcert=" + ca : ""));
  }

  private JournalSettings parse(String url) throws IOException {
    try {
      return JournalSettings.parse(url, directory.resolve(PASSWORD).toString(), directory);
    } catch (IllegalArgumentException invalid) {
      throw new IOException(
          String.valueOf(invalid.getMessage())
              .replace(JournalSettings.FIELD, "the uri in the database's Secret"),
          invalid);
    }
  }

  private static String read(Path mounted, String key, String fallback) throws IOException {
    var file = mounted.resolve(key);
    return Files.exists(file) ? Files.readString(file).strip() : fallback;
  }
}
