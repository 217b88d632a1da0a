// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.testkit;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names a fixture that classes share, such as a {@link SharedFixture} or a database server. {@code
 * ./selvedge test} runs the classes of a module that give the same name one after the other in one
 * JVM, in alphabetical order.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface SharesFixture {
  /** Returns the name of the fixture. It must be a string literal. */
  String value();
}
