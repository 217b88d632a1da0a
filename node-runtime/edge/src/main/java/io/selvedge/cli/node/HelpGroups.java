// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.model.ImmutableCopies;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Groups the top-level commands by task in {@code selvedge --help}. Empty groups are omitted, and
 * commands without a group are listed last.
 */
public final class HelpGroups implements IHelpSectionRenderer {
  /**
   * A section of the command list.
   *
   * @param commands the command names in display order, separated by spaces
   */
  public record Group(String title, String commands) {}

  private static final List<Group> PRODUCT =
      List.of(
          new Group(
              "Setup",
              "install upgrade rollback uninstall enroll invite approve join cluster node"
                  + " clean-nodes"),
          new Group("Configuration", "get describe validate diff apply delete"),
          new Group("Status", "status console history rollout"),
          new Group(
              "Troubleshooting",
              "doctor connectivity why-not ping service resolve dns-log swanctl support-bundle"
                  + " try-connector"),
          new Group("Security and Recovery", "cert revoke authority backup restore"));

  private final List<Group> groups;

  private HelpGroups(List<Group> groups) {
    this.groups = groups;
  }

  /** Makes {@code root} list the {@code extra} groups first, and then the product's groups. */
  public static void install(CommandLine root, Group... extra) {
    var groups = ImmutableCopies.concat(List.of(extra), PRODUCT);
    root.getCommandSpec().usageMessage().commandListHeading("");
    root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, new HelpGroups(groups));
  }

  /** Returns whether the full command line has a command with this name in one of its groups. */
  static boolean isProductCommand(String name) {
    return PRODUCT.stream()
        .anyMatch(group -> List.of(group.commands().split(" ", -1)).contains(name));
  }

  @Override
  public String render(Help help) {
    var remaining = new LinkedHashMap<>(help.subcommands());
    var text = new StringBuilder();
    for (var group : groups) {
      var commands = new LinkedHashMap<String, Help>();
      for (var name : group.commands().split(" ", -1)) {
        var command = remaining.remove(name);
        if (command != null) {
          commands.put(name, command);
        }
      }
      text.append(section(help, group.title(), commands));
    }
    return text.append(section(help, "Other", remaining)).toString();
  }

  private static String section(Help help, String title, Map<String, Help> commands) {
    return commands.isEmpty()
        ? ""
        : help.createHeading("%n%s Commands:%n", title) + help.commandList(commands);
  }
}
