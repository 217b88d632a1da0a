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
 * for the node agent, and a tmpfiles.d rule that frees all pod addresses at boot, because no pod
 * survives a reboot. Drop-in files also prevent the IKE daemon of the strongSwan package, which is
 * enabled by default, from starting and taking the IKE ports.
 *
 * @param root the host's root directory, as seen from this process
 */
public record SystemdUnits(Path root) {
  private static final String UNIT_DIR = "etc/systemd/system";
  private static final String DROP_INS = ".service.d";
  private static final String NODE_UNIT = "selvedge.service";
  private static final String FILTER_UNIT = "selvedge-filter.service";

  private static final Pattern SPECIAL_CHARS = Pattern.compile("[\\s\"'`\\\\$%;&|<>()*?\\[]");

  /** The systemd units that would start a conflicting IKE daemon. */
  private static final List<String> CONFLICTING_UNITS =
      List.of("strongswan.service", "strongswan-starter.service", "ipsec.service");

  /** Maps each {@code .wants} directory to the unit that is linked into it. */
  private static final Map<String, String> WANTS =
      Map.of("sysinit.target.wants", FILTER_UNIT, "multi-user.target.wants", NODE_UNIT);

  /**
   * Writes and enables the systemd units, overwriting existing files.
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
      Files.deleteIfExists(link);
      Files.createSymbolicLink(link, Path.of("..", want.getValue()));
    }
  }

  /** Returns the enabled units of other IKE daemons, which will no longer start at boot. */
  public List<String> suppressedUnits() {
    return CONFLICTING_UNITS.stream()
        .filter(other ->
            Files.isSymbolicLink(directory().resolve("multi-user.target.wants").resolve(other)))
        .toList();
  }

  /** Removes the systemd units, and any directories that become empty. */
  public void remove() throws IOException {
    for (var want : WANTS.entrySet()) {
      var wantsDir = directory().resolve(want.getKey());
      if (Files.deleteIfExists(wantsDir.resolve(want.getValue())) && isEmpty(wantsDir)) {
        Files.delete(wantsDir);
      }
    }
    for (var name : units(Path.of("x"), Path.of("x"), List.of("x")).keySet()) {
      var file = directory().resolve(name);
      Files.deleteIfExists(file);
      var parent = file.getParent();
      if (parent != null && parent.toString().endsWith(DROP_INS) && isEmpty(parent)) {
        Files.delete(parent);
      }
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return false;
    }
    try (var files = Files.list(directory)) {
      return files.findAny().isEmpty();
    }
  }

  private Path directory() {
    return root.resolve(UNIT_DIR);
  }

  private static SequencedMap<String, String> units(
      Path bootFilter, Path leases, List<String> command) throws IOException {
    var units = new LinkedHashMap<String, String>();
    for (var other : CONFLICTING_UNITS) {
      units.put(
          other.replace(".service", DROP_INS) + "/selvedge.conf",
          """
          # Do not start while Selvedge is installed: its IKE daemon needs the same ports.
          [Unit]
          ConditionPathExists=!/%s/%s
          """
              .formatted(UNIT_DIR, NODE_UNIT));
    }
    units.put(FILTER_UNIT, template(FILTER_UNIT).replace("@FILTER@", bootFilter.toString()));
    units.put(
        "../../tmpfiles.d/selvedge.conf",
        """
        # Free all pod addresses at boot. The host-local plugin names each file after an address.
        r! %s/[0-9a-f]*
        """
            .formatted(leases));
    units.put(NODE_UNIT, template(NODE_UNIT).replace("@COMMAND@", String.join(" ", command)));
    return units;
  }

  /** Returns the template of a unit, which the build copies from {@code deploy/units}. */
  private static String template(String unit) {
    return ClasspathResources.text(SystemdUnits.class, unit);
  }
}
