// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.postgres;

/**
 * The connection details and credentials of an empty test database on a {@link TestPostgresServer}
 * server.
 */
public record TestDatabase(String host, int port, String name, String user, String password) {
  /**
   * Returns the database URL without the password, in the format that Selvedge's configuration
   * expects.
   */
  public String url() {
    return "postgresql://%s:%d/%s?user=%s".formatted(host, port, name, user);
  }

  public String jdbcUrl() {
    return "jdbc:" + url();
  }
}
