// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the drop-in files and the advice for a host's other services. */
class HostServicesTest {
  private static final String HOOK = "etc/apparmor.d/local/usr.sbin.swanctl";

  @TempDir private Path root;
  @TempDir private Path work;

  @Test
  void writesNothingForServicesThatAreNotInstalled() throws IOException {
    assertThat(configure()).isEmpty();
    assertThat(root).isEmptyDirectory();
  }

  @Test
  void usesConfiguredDevicesAndRemovesOnlyItsOwnFiles() throws IOException {
    var foreign = write("etc/systemd/networkd.conf.d/own.conf", "[Network]\n");
    var packaged = Files.createDirectories(root.resolve("etc/NetworkManager/conf.d"));
    configure();
    assertThat(packaged.resolve("selvedge.conf"))
        .content()
        .contains("name:pods0,")
        .doesNotContain("@");
    assertThat(root.resolve("etc/systemd/network/00-selvedge.network"))
        .content()
        .contains("Name=pods0 selvedge0 ");

    services().remove();
    assertThat(packaged).isEmptyDirectory();
    try (var remaining = Files.walk(root)) {
      assertThat(remaining.filter(Files::isRegularFile)).containsExactly(foreign);
    }
  }

  @Test
  void restartsNetworkdOnlyWhenItsSettingsChange() throws IOException {
    Files.createDirectories(root.resolve("etc/systemd"));
    Files.createDirectories(root.resolve("run/systemd/system"));
    configure();
    configure();
    assertThat(Files.readAllLines(work.resolve("commands")))
        .containsExactlyInAnyOrder(
            "systemctl try-restart systemd-networkd",
            "systemctl try-reload-or-restart systemd-networkd");
  }

  @Test
  void fillsEmptyAppArmorHookAndEmptiesItAgain() throws IOException {
    write("etc/apparmor.d/usr.sbin.swanctl", "profile");
    var hook = write(HOOK, "");
    assertThat(configure()).isEmpty();
    assertThat(hook).hasContent("include if exists <abstractions/selvedge>");
    assertThat(root.resolve("etc/apparmor.d/abstractions/selvedge"))
        .content()
        .contains("/d/*/strongswan.conf r,");
    services().remove();
    assertThat(hook).isEmptyFile();
  }

  @Test
  void namesChangeInsteadOfEditingAdministratorsAppArmorRules() throws IOException {
    write("etc/apparmor.d/usr.sbin.swanctl", "profile");
    var hook = write(HOOK, "/srv/keys/* r,\n");
    assertThat(configure()).singleElement().asString().contains(">>/" + HOOK);
    services().remove();
    assertThat(hook).hasContent("/srv/keys/* r,");
  }

  @Test
  void advisesOnConnManUntilItIgnoresPodInterfaces() throws IOException {
    write("etc/connman/main.conf", "[General]\n# NetworkInterfaceBlacklist = veth\n");
    assertThat(configure()).as("installed, but not in use").isEmpty();

    var units = Files.createDirectories(root.resolve("run/systemd/units"));
    Files.createSymbolicLink(units.resolve("invocation:connman.service"), Path.of("id"));
    var advice = configure();
    assertThat(advice).hasSize(1);

    write(
        "etc/connman/main.conf",
        "[General]\n" + advice.getFirst().replaceAll(".* set | in /etc.*", "") + "\n");
    assertThat(configure()).isEmpty();
  }

  @Test
  void warnsAboutEnabledFirewalld() throws IOException {
    var wants = Files.createDirectories(root.resolve("etc/systemd/system/multi-user.target.wants"));
    Files.createSymbolicLink(wants.resolve("firewalld.service"), Path.of("/lib/firewalld.service"));
    assertThat(configure()).singleElement().asString().contains("firewalld", "selvedge status");
  }

  private List<String> configure() throws IOException {
    var config =
        Files.writeString(
            work.resolve("node.conf"),
            "selvedge.node { name = edge1, data-dir = /d, enrollment = /e, cni.bridge = pods0 }");
    return services().configure(NodeSettings.load(config));
  }

  /** Returns the services with a runner that only records its commands. */
  private HostServices services() {
    var record = List.of("sh", "-c", "echo \"$*\" >>\"$0\"", work.resolve("commands").toString());
    return new HostServices(root, new CommandRunner(record));
  }

  private Path write(String name, String text) throws IOException {
    AtomicFile.write(root.resolve(name), text);
    return root.resolve(name);
  }
}
