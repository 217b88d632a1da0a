// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.cli.support.CommandException;
import io.selvedge.disk.AtomicFile;
import io.selvedge.file.ClasspathResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Writes and removes the systemd configuration of a node's host.
 *
 * <p>The configuration consists of a unit that loads the firewall before any network is up, a unit
 * for the node agent, a unit that protects the firewall while the agent is stopped, and a
 * tmpfiles.d rule that frees all pod addresses at boot, because no pod survives a reboot. Drop-in
 * files also prevent other IKE daemons, such as that of the strongSwan package, from starting and
 * taking the IKE ports.
 *
 * @param root the host's root directory, as seen from this process
 */
public record SystemdUnits(Path root) {
  private static final String UNIT_DIR = "etc/systemd/system";

  private static final String NODE_UNIT = "selvedge.service";
  private static final String FILTER_UNIT = "selvedge-filter.service";

  private static final Pattern SPECIAL_CHARS = Pattern.compile("[\\s\"'`\\\\$%;&|<>()*?\\[]");

  /** The services that would start a conflicting IKE daemon. */
  public static final List<String> IKE_SERVICES =
      List.of("strongswan", "strongswan-starter", "ipsec", "openiked", "racoon");

  /** Maps each {@code .wants} directory to the unit that is linked into it. */
  private static final Map<String, String> WANTS =
      Map.of("sysinit.target.wants", FILTER_UNIT, "multi-user.target.wants", NODE_UNIT);

  /**
   * Writes and enables the systemd units, overwriting existing files. The caller must sync the
   * links.
   *
   * @param bootFilter the firewall rules file that nft(8) loads at boot
   * @param leases the directory in which the host-local IPAM plugin stores pod addresses; it is
   *     cleared at boot
   * @param command the command line that starts the node agent
   */
  public void write(Path bootFilter, Path leases, List<String> command) throws IOException {
    Stream.concat(Stream.of(bootFilter, leases).map(Path::toString), command.stream())
        .filter(word -> SPECIAL_CHARS.matcher(word).find())
        .findFirst()
        .ifPresent(word -> {
          throw CommandException.usage(
              ("the path '%s' contains a character that is special to systemd or the shell: use"
                      + " only letters, digits and / . _ -")
                  .formatted(word));
        });
    for (var unit : units(bootFilter, leases, command).entrySet()) {
      AtomicFile.write(directory().resolve(unit.getKey()), unit.getValue());
    }
    for (var want : WANTS.entrySet()) {
      var link = directory().resolve(want.getKey()).resolve(want.getValue());
      Files.createDirectories(link.getParent());
      if (!Files.isSymbolicLink(link)) {
        Files.createSymbolicLink(link, Path.of("..", want.getValue()));
      }
    }
  }

  /** Removes the systemd units, and any directories that become empty. */
  public void remove() throws IOException {
    for (var want : WANTS.entrySet()) {
      delete(directory().resolve(want.getKey(), want.getValue()));
    }
    for (var name : units(Path.of("x"), Path.of("x"), List.of("x")).keySet()) {
      delete(directory().resolve(name));
    }
  }

  /** Deletes a file, and its directory if that is empty and of a kind that no package owns. */
  static void delete(Path file) throws IOException {
    AtomicFile.delete(file);
    var parent = file.resolveSibling("");
    if (parent.toString().matches(".*[.](wants|service.d|conf.d)")) {
      var _ = parent.toFile().delete(); // fails harmlessly if the directory is not empty
    }
  }

  private Path directory() {
    return root.resolve(UNIT_DIR);
  }

  private static SequencedMap<String, String> units(
      Path bootFilter, Path leases, List<String> command) throws IOException {
    var units = new LinkedHashMap<String, String>();
    for (var other : IKE_SERVICES) {
      units.put(
          other + ".service.d/selvedge.conf",
          """
          # Do not start while Selvedge is installed: its IKE daemon needs the same ports.
          [Unit]
          ConditionPathExists=!/%s/%s
          """
              .formatted(UNIT_DIR, NODE_UNIT));
    }
    for (var name :
        List.of("selvedge-guard.service.d/guard.sh", "selvedge-guard.service", FILTER_UNIT)) {
      units.put(name, template(name).replace("@FILTER@", bootFilter.toString()));
    }
    units.put(
        "../../tmpfiles.d/selvedge.conf",
        """
        # Free all pod addresses at boot. The host-local plugin names each file after an address.
        r! %s/[0-9a-f]*
        """
            .formatted(leases));
    units.put(
        NODE_UNIT,
        template(NODE_UNIT)
            .replace("@COMMAND@", String.join(" ", command))
            .replace("@CONFLICTS@", String.join(".servic[e] ", IKE_SERVICES) + ".servic[e]"));
    return units;
  }

  /** Returns the template of a unit, which the build copies from {@code deploy/units}. */
  private static String template(String unit) {
    return ClasspathResources.text(SystemdUnits.class, unit);
  }
}
