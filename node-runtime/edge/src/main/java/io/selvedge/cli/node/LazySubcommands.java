// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import java.util.List;
import java.util.function.Function;

/**
 * A set of subcommands that are instantiated by name, on demand. A single factory function creates
 * all of them, because linking a constructor reference per command would take longer at startup
 * than most commands take to run.
 */
public record LazySubcommands(List<String> names, Function<String, Object> factory) {
  /** The empty set, for a CLI that has only the commands of a node's host. */
  public static final LazySubcommands NONE =
      new LazySubcommands(
          List.of(),
          name -> {
            throw unknown(name);
          });

  public LazySubcommands {
    names = List.copyOf(names);
  }

  /** Returns the exception to throw for an unknown command name. */
  public static IllegalArgumentException unknown(String name) {
    return new IllegalArgumentException("unknown command: " + name);
  }
}
