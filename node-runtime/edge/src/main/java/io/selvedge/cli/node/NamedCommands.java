// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import java.util.List;
import java.util.function.Function;

/**
 * Commands by name, each made only when it is wanted. One function makes all: a constructor for
 * each name would cost more at each start than most commands do.
 */
public record NamedCommands(List<String> names, Function<String, Object> make) {
    /** Of those that have none but a host's own. */
    public static final NamedCommands NONE =
            new NamedCommands(
                    List.of(),
                    name -> {
                        throw unknown(name);
                    });

    public NamedCommands {
        names = List.copyOf(names);
    }

    /** Of a name that is none of these. */
    public static IllegalArgumentException unknown(String name) {
        return new IllegalArgumentException("there is no command " + name);
    }
}
