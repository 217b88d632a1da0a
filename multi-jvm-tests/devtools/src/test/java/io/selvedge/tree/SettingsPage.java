// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/** Generates the reference of the node settings from {@code reference.conf}. */
final class SettingsPage {
  private static final String SOURCE = "node-runtime/edge/src/main/resources/reference.conf";
  private static final Pattern WITHOUT_DEFAULT = Pattern.compile("# (intent\\.\\S+): (.*)");

  private SettingsPage() {}

  static String render() throws IOException {
    var tables =
        new OptionTables("Setting")
            .section("General", "(?!(cni|dns|services|authority|bootstrap|intent)\\.).*")
            .section("CNI", "cni\\..*")
            .section("DNS and Services", "(dns|services)\\..*")
            .section("Authority", ".*");
    var source = Files.readString(SourceTree.ROOT.resolve(SOURCE));
    ConfigFactory.parseString(source).getConfig("selvedge.node").entrySet().stream()
        .sorted(Comparator.comparingInt(entry -> entry.getValue().origin().lineNumber()))
        .forEach(entry ->
            tables.add(
                entry.getKey(), text(entry.getValue()), entry.getValue().origin().comments()));
    WITHOUT_DEFAULT
        .matcher(source)
        .results()
        .forEach(setting -> tables.add(setting.group(1), "", List.of(setting.group(2))));
    return """
    # Node settings

    A node reads these settings at startup from `/etc/selvedge/node.conf`, in HOCON syntax. Each has the prefix
    `selvedge.node`, as in `selvedge.node.dns.ttl = 10s`.
    [reference.conf](../../%s) has further details.

    On Kubernetes, [the Helm value `nodeSettings`](../how-to/install.md#change-node-settings) overrides that file. Node annotations and
    [other Helm values](helm-values.md), such as `agent.args` and `connector.syncPeriod`, override both. `nodeSettings` cannot set `name`, paths,
    `join-relay`, `metrics.*` or `bootstrap.*`. Of `cni.*` it can set only `bridge`, and of `authority.*` only `api-port`, `removal-limit` and `services`.
    Set the ports that must be the same on all nodes when you install, because a rollout cannot change them.

    %s\
    """
        .formatted(SOURCE, tables.render());
  }

  private static String text(ConfigValue value) {
    return value.unwrapped() instanceof String string && !string.isEmpty()
        ? string
        : value.render(ConfigRenderOptions.concise()).replace(",", ", ");
  }
}
