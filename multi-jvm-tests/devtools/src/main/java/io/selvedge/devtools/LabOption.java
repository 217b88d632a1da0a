// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import io.selvedge.cli.LabSelectionOptions;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.lab.LabLifecycleManager;
import io.selvedge.lab.LabNodeFiles;
import io.selvedge.lab.LabWebConsoleForwarder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --lab} option that the product's commands accept in a source checkout. */
final class LabOption extends LabSelectionOptions {
  @Option(
      names = "--lab",
      paramLabel = "NAME",
      description =
          "Use the lab with this name (default: SELVEDGE_LAB, or 'lab' if it is running;"
              + " the default applies only if no node is selected or installed).")
  private @Nullable String name;

  @Override
  public boolean isGiven() {
    return name != null;
  }

  @Override
  public Optional<Path> config() {
    return isSelected()
        ? Optional.of(LabLifecycleManager.authorityConfig(lab()))
        : Optional.empty();
  }

  @Override
  public Optional<Path> socket(@Nullable String node) {
    if (!isSelected()) {
      return Optional.empty();
    }
    var own = node == null ? Optional.<Path>empty() : LabLifecycleManager.socket(lab(), node);
    return own.isPresent() ? own : Optional.of(LabLifecycleManager.authoritySocket(lab()));
  }

  @Override
  public void requireAuthorityNetwork() {
    var authority = LabLifecycleManager.authorityIfOutside(lab());
    if (authority.isPresent()) {
      throw new CommandException(
          ExitCode.USAGE,
          "this command needs the network of the lab's cloud node: prefix it with 'selvedge lab exec %s --lab %s --'"
              .formatted(authority.get(), lab()));
    }
  }

  @Override
  public int forwardConsole(int port, @Nullable Integer localPort) {
    return LabWebConsoleForwarder.forward(lab(), port, localPort);
  }

  @Override
  public boolean isRunning() {
    return isSelected();
  }

  @Override
  public Map<String, Path> nodeConfigs() {
    return LabNodeFiles.configs(lab());
  }

  @Override
  public List<String> networkPrefix(Path config) {
    return LabNodeFiles.of(config).map(LabNodeFiles::networkPrefix).orElse(List.of());
  }

  @Override
  public @Nullable Path log(Path config) {
    return LabNodeFiles.of(config).map(LabNodeFiles::log).orElse(null);
  }

  @Override
  public String usageHint() {
    return ", or --lab NAME";
  }

  private boolean isSelected() {
    return isGiven()
        || !lab().equals(LabLifecycleManager.DEFAULT)
        || LabLifecycleManager.isUp(LabLifecycleManager.DEFAULT);
  }

  private String lab() {
    return Objects.requireNonNullElse(name, LabLifecycleManager.defaultName());
  }
}
