// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.testkit.TestRunSettings;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Checks that jqwik finds the test kit's seed hook. Without the hook, every run would generate
 * different cases.
 */
class SeededRunProperties {
  @Property(tries = 5)
  @AddLifecycleHook(ExpectsTheSeedOfTheRun.class)
  boolean aPropertyWithoutASeedUsesTheSeedOfTheRun(@ForAll long any) {
    return true; // The hook below makes the assertion.
  }

  static final class ExpectsTheSeedOfTheRun implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) throws Throwable {
      var result = property.execute();
      assertThat(result.seed()).contains(Integer.toString(TestRunSettings.seed()));
      return result;
    }
  }
}
