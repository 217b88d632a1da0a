// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.file.ClasspathResources;
import io.selvedge.node.health.HostRoutesCheck;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Adapts a host's network managers and AppArmor to Selvedge with drop-in files, whose templates are
 * in {@code deploy/units}. A file with another program's or the administrator's content is never
 * changed.
 *
 * @param root the host's root directory, as seen from this process
 * @param host runs systemctl
 */
public record HostServices(Path root, CommandRunner host) {
  private static final String APPARMOR_RULES = "apparmor.d/abstractions/selvedge";
  private static final String APPARMOR_INCLUDE = "include if exists <abstractions/selvedge>";

  /** The files that Debian's profiles include for local additions. They are installed empty. */
  private static final List<String> APPARMOR_HOOKS =
      List.of("apparmor.d/local/usr.sbin.charon-systemd", "apparmor.d/local/usr.sbin.swanctl");

  /** Maps each file in /etc to the service that reads it. */
  private static final Map<String, String> DROP_INS =
      Map.of(
          "systemd/network/00-selvedge.network",
          "systemd-networkd",
          "systemd/networkd.conf.d/selvedge.conf",
          "systemd-networkd",
          "NetworkManager/conf.d/selvedge.conf",
          "NetworkManager",
          APPARMOR_RULES,
          "apparmor");

  /**
   * Writes the drop-in files of the installed services, and applies those that have changed.
   *
   * @return the changes that the administrator must make
   */
  public List<String> configure(NodeSettings settings) throws IOException {
    var changes = new ArrayList<String>();
    for (var hook : APPARMOR_HOOKS) {
      if (Files.exists(etc(hook.replace("local/", ""))) && read(hook).isEmpty()) {
        AtomicFile.write(etc(hook), APPARMOR_INCLUDE + "\n");
      } else if (Files.exists(etc(hook)) && !read(hook).contains(APPARMOR_INCLUDE)) {
        changes.add(
            "AppArmor blocks Selvedge's files; run: echo '%s' >>/etc/%s && systemctl reload apparmor"
                .formatted(APPARMOR_INCLUDE, hook));
      }
    }
    for (var name : DROP_INS.keySet()) {
      var text =
          ClasspathResources.text(HostServices.class, name)
              .replace("@BRIDGE@", settings.cniBridge())
              .replace("@DEVICE@", settings.ownDevice())
              .replace("@DATA@", settings.dataDir().toAbsolutePath().toString());
      if (Files.exists(etc(name.split("/", 2)[0])) && !read(name).equals(text)) {
        AtomicFile.write(etc(name), text);
        // A reload does not read networkd.conf. A restart leaves the interfaces up.
        systemctl(
            name.contains("networkd.conf") ? "try-restart" : "try-reload-or-restart",
            DROP_INS.get(name));
      }
    }
    if (isInUse("connman")
        && !read("connman/main.conf").matches("(?ms).*^NetworkInterfaceBlacklist[^\n]*veth.*")) {
      changes.add(
          "ConnMan takes over the interfaces of pods, which disconnects this host; "
              + HostRoutesCheck.CONNMAN_FIX);
    }
    if (isInUse("firewalld")) {
      changes.add(
          "firewalld blocks pod traffic by default; once the node agent runs, 'selvedge status'"
              + " prints the command that allows it");
    }
    return changes;
  }

  /** Removes the drop-in files. Running services keep the settings until they restart. */
  public void remove() throws IOException {
    for (var name : DROP_INS.keySet()) {
      SystemdUnits.delete(etc(name));
    }
    for (var hook : APPARMOR_HOOKS) {
      if (read(hook).strip().equals(APPARMOR_INCLUDE)) {
        AtomicFile.write(etc(hook), ""); // The profile does not load without this file.
      }
    }
  }

  /** Returns whether a service starts at boot or is running. */
  public boolean isInUse(String service) {
    return Files.isSymbolicLink(
            etc("systemd/system/multi-user.target.wants/" + service + ".service"))
        || Files.isSymbolicLink(
            root.resolve("run/systemd/units/invocation:" + service + ".service"));
  }

  /** Runs systemctl if the host is booted. The service need not exist. */
  public void systemctl(String verb, String service) throws IOException {
    if (Files.exists(root.resolve("run/systemd/system"))) {
      host.attempt("systemctl", verb, service);
    }
  }

  private String read(String name) throws IOException {
    return Files.exists(etc(name)) ? Files.readString(etc(name)) : "";
  }

  private Path etc(String name) {
    return root.resolve("etc", name);
  }
}
