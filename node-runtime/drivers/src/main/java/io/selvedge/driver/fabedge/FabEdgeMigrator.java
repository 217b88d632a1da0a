// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.fabedge;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Migrates an edge host from FabEdge to Selvedge, and back. The pod bridge stays in place, and its
 * pods retain their addresses. An interrupted migration or rollback can be resumed by running it
 * again.
 *
 * @param backupDir the directory for the backup of FabEdge's state
 */
public record FabEdgeMigrator(CommandRunner host, Path confDir, Path ipamDir, Path backupDir) {
  private static final String NETWORK = "fabedge";
  private static final String CONFLIST = "fabedge.conflist";
  private static final String IPSETS_FILE = "ipsets";
  private static final String ROUTE_TABLE = "220";
  private static final List<String> FAMILIES = List.of("-4", "-6");
  private static final int MAX_FILE_BYTES = 16 << 20;

  /** The bridge and pod CIDRs from FabEdge's CNI configuration. */
  public record BridgeConfig(String bridge, SortedSet<Cidr> podCidrs) {}

  /**
   * One of the four iptables rule sets that a host can have: the nft or legacy backend, for IPv4 or
   * IPv6.
   */
  private record IptablesVariant(String backend, String family) {
    String program() {
      return "xtables-" + backend + "-multi";
    }

    String file() {
      return family + "-" + backend;
    }
  }

  private static final List<IptablesVariant> IPTABLES_VARIANTS =
      Stream.of("nft", "legacy")
          .flatMap(backend ->
              Stream.of("iptables", "ip6tables")
                  .map(family -> new IptablesVariant(backend, family)))
          .toList();

  /**
   * Returns whether FabEdge's state has been backed up, which means that the migration has started
   * or finished.
   */
  public boolean isAdopted() {
    return Files.exists(backupDir.resolve(CONFLIST));
  }

  /** Returns whether FabEdge's conflist is in the CNI configuration directory. */
  public boolean isCniActive() {
    return Files.exists(confDir.resolve(CONFLIST));
  }

  public BridgeConfig attachment() throws IOException {
    var file = (isAdopted() ? backupDir : confDir).resolve(CONFLIST);
    var text = BoundedFileReader.text(file, MAX_FILE_BYTES);
    var bridge = values(text, "bridge").findFirst().filter(name -> name.matches("[\\w.-]{1,15}"));
    var cidrs = new TreeSet<>(values(text, "subnet").map(Cidr::parse).toList());
    if (bridge.isEmpty() || cidrs.isEmpty()) {
      throw new IOException(
          file + " is not a valid FabEdge CNI configuration: the bridge or" + " subnet is missing");
    }
    return new BridgeConfig(bridge.get(), cidrs);
  }

  /** Returns whether FabEdge has leased this address to a pod. */
  public boolean hasLease(IpAddress address) {
    return Files.exists(ipamDir.resolve(NETWORK).resolve(address.toString()));
  }

  /**
   * Backs up FabEdge's state, removes its routes, XFRM policies, iptables chains, ipsets and
   * conflist, and takes over its IPAM leases.
   */
  public void adopt() throws IOException {
    if (!isAdopted()) {
      backUp();
    }
    for (var family : FAMILIES) {
      applyRoutes(family, "del");
    }
    for (var cidr : attachment().podCidrs()) {
      for (var side : List.of("src", "dst")) {
        stdoutOf("ip", "xfrm", "policy", "deleteall", side, cidr.toString());
      }
    }
    for (var variant : IPTABLES_VARIANTS) {
      load(variant, chains(variant).removal());
    }
    for (var line :
        readBackup(IPSETS_FILE).lines().filter(each -> each.startsWith("create ")).toList()) {
      stdoutOf(
          "ipset", "destroy", line.split(" ", -1)[1]); // An ipset that a chain still uses is not
      // destroyed.
    }
    stdoutOf("ip", "link", "del", "dev", "fabedge-dummy0");
    moveLeases(NETWORK, HostNetworkSettings.NETWORK);
    AtomicFile.delete(confDir.resolve(CONFLIST));
  }

  /**
   * Restores FabEdge's state from the backup. Call this after removing all of Selvedge's state
   * except the pod bridge.
   */
  public void restore() throws IOException {
    if (!readBackup(IPSETS_FILE).isEmpty()) {
      host.run(readBackup(IPSETS_FILE), "ipset", "-exist", "restore");
    }
    for (var variant : IPTABLES_VARIANTS) {
      if (!readBackup(variant.file()).isEmpty()) {
        load(variant, chains(variant).removal() + readBackup(variant.file()));
      }
    }
    for (var family : FAMILIES) {
      applyRoutes(family, "replace");
    }
    moveLeases(HostNetworkSettings.NETWORK, NETWORK);
    AtomicFile.write(confDir.resolve(CONFLIST), readBackup(CONFLIST));
    AtomicFile.delete(backupDir.resolve(CONFLIST));
  }

  private void backUp() throws IOException {
    for (var family : FAMILIES) {
      AtomicFile.write(
          backupDir.resolve("routes" + family),
          stdoutOf("ip", family, "route", "show", "table", ROUTE_TABLE));
    }
    for (var variant : IPTABLES_VARIANTS) {
      AtomicFile.write(backupDir.resolve(variant.file()), chains(variant).restoration());
    }
    AtomicFile.write(
        backupDir.resolve(IPSETS_FILE),
        stdoutOf("ipset", "save")
            .lines()
            .filter(line -> line.matches("\\w+ FABEDGE-.*"))
            .map(line -> line + "\n")
            .collect(Collectors.joining()));
    AtomicFile.write(
        backupDir.resolve(CONFLIST),
        BoundedFileReader.text(confDir.resolve(CONFLIST), MAX_FILE_BYTES));
  }

  /**
   * Applies an {@code ip route} verb to every backed-up route. A route that fails, because it or
   * its gateway no longer exists, does not block the other routes.
   */
  private void applyRoutes(String family, String verb) throws IOException {
    var batch =
        readBackup("routes" + family)
            .lines()
            .map(route ->
                "route %s %s table %s\n"
                    .formatted(verb, route.replace(" linkdown", ""), ROUTE_TABLE))
            .collect(Collectors.joining());
    host.attempt(batch, List.of("ip", family, "-force", "-batch", "-"));
  }

  private FabEdgeIptablesScripts chains(IptablesVariant variant) throws IOException {
    return FabEdgeIptablesScripts.parse(stdoutOf(variant.program(), variant.family() + "-save"));
  }

  private void load(IptablesVariant variant, String script) throws IOException {
    if (!script.isEmpty()) {
      host.run(script, variant.program(), variant.family() + "-restore", "--noflush", "--wait");
    }
  }

  /**
   * Moves host-local leases to another network name. The plugin stores leases by network name but
   * releases them by container ID, so the moved leases can still be released.
   */
  private void moveLeases(String from, String to) throws IOException {
    if (!Files.isDirectory(ipamDir.resolve(from))) {
      return;
    }
    var directory = Files.createDirectories(ipamDir.resolve(to));
    try (var leases = Files.list(ipamDir.resolve(from))) {
      for (var lease : leases.toList()) {
        Files.move(lease, directory.resolve(lease.getFileName()), StandardCopyOption.ATOMIC_MOVE);
      }
    }
    Files.delete(ipamDir.resolve(from));
  }

  /**
   * Returns the standard output of a command, which is empty if the kernel lacks the feature.
   *
   * @throws IOException if the program is not installed
   */
  private String stdoutOf(String... command) throws IOException {
    return host.attempt(command).stdout();
  }

  private String readBackup(String name) throws IOException {
    return BoundedFileReader.text(backupDir.resolve(name), MAX_FILE_BYTES);
  }

  private static Stream<String> values(String json, String field) {
    return Pattern.compile("\"" + field + "\"\\s*:\\s*\"([^\"]+)\"")
        .matcher(json)
        .results()
        .map(each -> each.group(1));
  }
}
