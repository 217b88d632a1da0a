// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that shares one {@link TestPostgresServer} server among the tests of a class,
 * or of all classes with the same {@code SharesFixture} name, and stops it after the last test.
 * Register it in a static field: {@code @RegisterExtension static final PostgresExtension POSTGRES
 * = new PostgresExtension();}
 */
public final class PostgresExtension implements BeforeAllCallback {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(PostgresExtension.class);

  private @Nullable TestPostgresServer server;

  @Override
  public void beforeAll(ExtensionContext context) {
    server =
        context
            .getRoot()
            .getStore(NAMESPACE)
            .computeIfAbsent(
                TestPostgresServer.class, _ -> startServer(), TestPostgresServer.class);
  }

  /** Creates an empty database for the exclusive use of the calling test. */
  public TestDatabase newDatabase() {
    if (server == null) {
      throw new IllegalStateException(
          "PostgreSQL has not been started; register the extension in a static field");
    }
    return server.newDatabase();
  }

  private static TestPostgresServer startServer() {
    try {
      return TestPostgresServer.start(TestPostgresServer.Durability.NONE);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
