// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/**
 * A picocli mixin that selects a lab, which is a test fabric on the local host. This base class
 * declares no option and never finds a lab. A {@link DevToolsCliExtension} supplies a subclass that
 * adds {@code --lab}.
 */
@Command
public class LabSelectionOptions {
  /** Returns whether the user selected a lab (a local test fabric) with {@code --lab}. */
  public boolean isGiven() {
    return false;
  }

  /** Returns the configuration file of the lab's authority node, or empty if there is no lab. */
  public Optional<Path> config() {
    return Optional.empty();
  }

  /**
   * Returns the socket of a lab node, or empty if there is no lab.
   *
   * @param node the node's name; null or an unknown name selects the authority node
   */
  public Optional<Path> socket(@Nullable String node) {
    return Optional.empty();
  }

  /** Returns whether a lab is selected or, without a selection, the default lab is running. */
  public boolean isRunning() {
    return false;
  }

  /** Returns the configuration files of the selected lab's nodes, by node name. */
  public Map<String, Path> nodeConfigs() {
    return Map.of();
  }

  /**
   * Returns the words that run a program in the network of the node with this configuration file.
   * The list is empty unless that node belongs to a lab.
   */
  public List<String> networkPrefix(Path config) {
    return List.of();
  }

  /** Returns the log of the node with this configuration file, or null if it is not in a lab. */
  public @Nullable Path log(Path config) {
    return null;
  }

  /** Throws unless this process runs in the network namespace of the lab's authority node. */
  public void requireAuthorityNetwork() {}

  /** Returns the text to append to an error message that lists the ways to select a node. */
  public String usageHint() {
    return "";
  }

  /**
   * Makes the console of the selected lab reachable from this host, and returns the local port.
   *
   * @param port the console's port in the network namespace of the lab's cloud node
   * @param localPort the local port that the user chose, or null for any port
   */
  public int forwardConsole(int port, @Nullable Integer localPort) {
    return port;
  }
}
