// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kubernetes;

import io.selvedge.lab.kubernetes.KubernetesBinaries;
import io.selvedge.testkit.FixtureResetExtension;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.opentest4j.TestAbortedException;

/**
 * A JUnit extension that shares one {@link ControlPlane} among the tests of a class, or of all
 * classes with the same {@code SharesFixture} name, and stops it after the last test. After a
 * failed test, the control plane is replaced with a new one.
 *
 * <p>Usage: {@code @RegisterExtension static final KubernetesServer KUBERNETES = new
 * KubernetesServer();}
 *
 * <p>On a host that cannot run a control plane, the tests are skipped, and {@code ./selvedge test}
 * lists them at the end of its output.
 */
public final class KubernetesServer extends FixtureResetExtension implements BeforeAllCallback {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(KubernetesServer.class);

  private @Nullable ControlPlane server;

  /** The result of starting the control plane, shared by all test classes. */
  private sealed interface StartResult {
    record Started(ControlPlane server) implements StartResult, AutoCloseable {
      @Override
      public void close() throws IOException {
        server.close();
      }
    }

    record Skipped(String reason) implements StartResult {}
  }

  /**
   * Returns an extension that only skips a test class if the host cannot run a control plane. It
   * starts nothing, and resets nothing after a failed test.
   */
  public static BeforeAllCallback availabilityCheck() {
    return _ -> {
      try {
        var _ = KubernetesBinaries.find(Path.of("../.."));
      } catch (KubernetesBinaries.Unavailable reason) {
        throw new TestAbortedException(reason.getMessage());
      }
    };
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    var start =
        context
            .getRoot()
            .getStore(NAMESPACE)
            .computeIfAbsent(StartResult.class, _ -> startControlPlane(), StartResult.class);
    server =
        switch (start) {
          case StartResult.Started(var started) -> started;
          case StartResult.Skipped(var reason) -> throw new TestAbortedException(reason);
        };
  }

  @Override
  protected void afterTearDown(ExtensionContext context) {
    try {
      context.getRoot().getStore(NAMESPACE).remove(StartResult.class);
      get().close();
      beforeAll(context);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Returns the shared control plane. Tests must undo their changes to it. */
  public ControlPlane get() {
    if (server == null) {
      throw new IllegalStateException(
          "the control plane has not been started; register the extension in a" + " static field");
    }
    return server;
  }

  private static StartResult startControlPlane() {
    try {
      return new StartResult.Started(ControlPlane.start());
    } catch (KubernetesBinaries.Unavailable reason) {
      return new StartResult.Skipped(String.valueOf(reason.getMessage()));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
