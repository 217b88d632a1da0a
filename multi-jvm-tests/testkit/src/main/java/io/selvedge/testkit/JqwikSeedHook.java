// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * A jqwik hook that sets the seed and the number of tries of every property test. A property
 * without its own seed gets the {@linkplain TestRunSettings#seed seed of the test run}. Without
 * {@code --full}, a property runs a fifth of its tries, but at least ten if it declares that many.
 * jqwik loads this hook through the service loader.
 */
public final class JqwikSeedHook implements AroundPropertyHook {
  private static final int JQWIK_DEFAULT_TRIES = 1_000;
  private static final int MIN_TRIES = 10;

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) throws Throwable {
    var attributes = context.attributes();
    if (attributes.seed().isEmpty()) {
      attributes.setSeed(Integer.toString(TestRunSettings.seed()));
    }
    if (!TestRunSettings.isFull()) {
      int tries = attributes.tries().orElse(JQWIK_DEFAULT_TRIES);
      attributes.setTries(Math.min(tries, Math.max(MIN_TRIES, tries / 5)));
    }
    return property.execute();
  }
}
