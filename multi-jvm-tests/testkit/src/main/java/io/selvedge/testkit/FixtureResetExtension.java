// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

import static org.junit.platform.commons.support.HierarchyTraversalMode.BOTTOM_UP;
import static org.junit.platform.commons.support.HierarchyTraversalMode.TOP_DOWN;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.opentest4j.TestAbortedException;

/**
 * A JUnit extension that recreates the fixture shared by the tests of a class, such as a lab, after
 * a test has failed. A failed test may leave a node stopped or a link cut, which would make the
 * later tests fail too.
 *
 * <p>The extension calls the class's {@link AfterAll} methods after the failed test, and its {@link
 * BeforeAll} methods before the next test. A teardown failure is reported with the failed test. If
 * the setup fails, the remaining tests are reported as skipped. Every test of the class must be
 * able to start from a new fixture. Tests of one class must not run concurrently.
 */
public class FixtureResetExtension
    implements BeforeEachCallback, AfterEachCallback, InvocationInterceptor {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(FixtureResetExtension.class);

  private enum Fixture {
    UP,
    DOWN,
    FAILED_TO_START
  }

  private static final class State {
    private Fixture fixture = Fixture.UP;
  }

  @Override
  public final void beforeEach(ExtensionContext context) {
    var state = state(context);
    if (state.fixture == Fixture.FAILED_TO_START) {
      throw new TestAbortedException("the shared fixture could not be started again");
    }
    if (state.fixture == Fixture.DOWN) {
      state.fixture = Fixture.FAILED_TO_START;
      invoke(context, BeforeAll.class, TOP_DOWN);
      state.fixture = Fixture.UP;
    }
  }

  @Override
  public final void afterEach(ExtensionContext context) {
    var state = state(context);
    if (state.fixture == Fixture.UP
        && context
            .getExecutionException()
            .filter(thrown -> !(thrown instanceof TestAbortedException))
            .isPresent()) {
      state.fixture = Fixture.DOWN;
      try {
        invoke(context, AfterAll.class, BOTTOM_UP);
      } finally {
        afterTearDown(context);
      }
    }
  }

  /**
   * Called after the fixture has been torn down, so that subclasses can reset state that an
   * extension has set up. The default implementation does nothing.
   */
  protected void afterTearDown(ExtensionContext context) {}

  @Override
  public final void interceptAfterAllMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    if (state(context).fixture == Fixture.DOWN) {
      invocation.skip();
    } else {
      invocation.proceed();
    }
  }

  private static void invoke(
      ExtensionContext context,
      Class<? extends Annotation> annotation,
      HierarchyTraversalMode order) {
    // Use the class's context, because it owns the parameters resolved for these methods, such
    // as a @TempDir.
    var invoker = classContext(context).getExecutableInvoker();
    var type = context.getRequiredTestClass();
    for (var method : AnnotationSupport.findAnnotatedMethods(type, annotation, order)) {
      boolean isStatic = Modifier.isStatic(method.getModifiers());
      invoker.invoke(method, isStatic ? null : context.getRequiredTestInstance());
    }
  }

  private static State state(ExtensionContext context) {
    return classContext(context)
        .getStore(NAMESPACE)
        .computeIfAbsent(State.class, _ -> new State(), State.class);
  }

  private static ExtensionContext classContext(ExtensionContext context) {
    return context.getTestMethod().isEmpty()
        ? context
        : classContext(context.getParent().orElseThrow());
  }
}
