// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Compares text with golden files under {@code src/test/resources/golden}. Run with {@code
 * -Dgolden.write=true} to overwrite the files with the current output, then review the diff in git.
 */
public final class Golden {
  private static final Path DIRECTORY = Path.of("src/test/resources/golden");

  private Golden() {}

  public static void assertEquals(String name, String actual) {
    assertEquals(DIRECTORY.resolve(name), actual);
  }

  /** Compares text with a generated file anywhere in the checkout. */
  public static void assertEquals(Path file, String actual) {
    try {
      if (Boolean.getBoolean("golden.write")) {
        Files.createDirectories(file.resolveSibling("."));
        Files.writeString(file, actual);
      }
      assertThat(actual)
          .as("to update %s, run this test with -Dgolden.write=true", file)
          .isEqualTo(Files.readString(file));
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
