// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.model.LabelSelector;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** A picocli mixin with the {@code --selector} option of {@code get} and {@code describe}. */
final class LabelSelectorOption {
  @Option(
      names = {"-l", "--selector"},
      paramLabel = "SELECTOR",
      description =
          "Show only the objects with these labels, such as 'tier=shop,!test'. An object without a"
              + " manifest, such as a tunnel, matches if one of its nodes does.")
  private String selector = "";

  /** Returns the objects that match the selector. */
  List<ResourceDisplayRow> filter(
      GetCommandResourceLister lister, List<ResourceDisplayRow> objects) {
    if (selector.isEmpty()) {
      return objects;
    }
    LabelSelector parsed;
    try {
      parsed = LabelSelector.parse(selector);
    } catch (IllegalArgumentException invalid) {
      throw new CommandException(ExitCode.USAGE, invalid);
    }
    var labels =
        lister.declared().stream()
            .collect(
                Collectors.toMap(
                    ResourceDisplayRow::reference,
                    each -> each.metadata().labels(),
                    (one, _) -> one));
    return objects.stream()
        .filter(object ->
            object
                .labelSources()
                .anyMatch(each -> parsed.matches(labels.getOrDefault(each, Map.of()))))
        .toList();
  }
}
