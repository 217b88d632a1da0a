// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.cli.DevToolsCliExtension;
import io.selvedge.cli.Selvedge;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Adds the developer commands for one test class, but not for later classes in the same JVM. */
final class DevToolsExtension implements BeforeAllCallback, AfterAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    DevTools.install();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    Selvedge.extend(new DevToolsCliExtension() {});
  }
}
