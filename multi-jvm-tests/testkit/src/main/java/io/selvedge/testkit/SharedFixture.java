// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that shares an expensive fixture, such as a lab, among the classes with the
 * same {@link SharesFixture} name. Register it in a static field with {@code RegisterExtension}.
 *
 * <p>The fixture starts on first use and is closed after the last class. Each class must undo its
 * changes or call {@link #discardAfterClass}. After a failure, the fixture is replaced as described
 * in {@link FixtureResetExtension}. Not thread-safe.
 */
public final class SharedFixture<T extends AutoCloseable> extends FixtureResetExtension
    implements BeforeAllCallback, AfterAllCallback {
  private final Class<T> type;
  private final Callable<T> start;
  private ExtensionContext.@Nullable Store store;
  private boolean discard;

  /** Creates the extension. All classes that share the fixture must start it in the same way. */
  public SharedFixture(Class<T> type, Callable<T> start) {
    this.type = type;
    this.start = start;
  }

  /** Returns the fixture, and starts it first if it is not running. */
  public T get() {
    var fixture = store().get(type, type);
    if (fixture == null) {
      try {
        fixture = start.call();
      } catch (Exception failed) {
        throw new IllegalStateException("failed to start the shared fixture", failed);
      }
      store().put(type, fixture);
    }
    return fixture;
  }

  /** Closes the fixture after the current class, so that the next class gets a new one. */
  public void discardAfterClass() {
    discard = true;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    var name =
        Objects.requireNonNull(
            context.getRequiredTestClass().getAnnotation(SharesFixture.class),
            "annotate the class with @SharesFixture");
    store = context.getRoot().getStore(ExtensionContext.Namespace.create(name.value()));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (discard || context.getExecutionException().isPresent()) {
      afterTearDown(context);
    }
  }

  @Override
  protected void afterTearDown(ExtensionContext context) {
    discard = false;
    var fixture = store().remove(type, type);
    if (fixture == null) {
      return;
    }
    try {
      fixture.close();
    } catch (Exception failed) {
      throw new IllegalStateException("failed to close the shared fixture", failed);
    }
  }

  private ExtensionContext.Store store() {
    return Objects.requireNonNull(store, "register the extension in a static field");
  }
}
