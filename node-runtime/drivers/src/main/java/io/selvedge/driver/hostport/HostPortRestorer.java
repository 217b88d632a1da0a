// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.hostport;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.nft.LegacyIptables;
import io.selvedge.driver.nft.NftCommand;
import io.selvedge.driver.pods.CniCachePodLister;
import io.selvedge.model.Problem;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.service.RunningPod;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the hostPorts of running pods after a firewall reload has deleted portmap's rules, by
 * running portmap again as the container runtime did.
 *
 * <p>The mappings come from the runtime's cache of CNI results. If the cache has none for a pod,
 * they come from the kernel's notifications about the deleted rules. The rules are restored only
 * with the iptables backend in which they were seen, because the runtime could not delete them from
 * another backend when the pod stops.
 *
 * <p>{@link #onRuleDeleted} may be called from any thread. Calls of {@link #restore} must not
 * overlap.
 */
public final class HostPortRestorer {

  private static final Logger LOG = LoggerFactory.getLogger(HostPortRestorer.class);

  private static final String NFT_PROGRAM = "xtables-nft-multi";

  /** The name of portmap's backend for hosts without iptables. */
  private static final String NFTABLES = "nftables";

  private static final String MAIN_CHAIN = "CNI-HOSTPORT-DNAT";
  private static final String POD_CHAIN_PREFIX = "CNI-DN-";
  private static final int CHAIN_NAME_LENGTH = 28;
  private static final int CHAIN_ATTRIBUTE = 2;
  private static final int MAX_DELETED_RULES = 4_096;
  private static final int MAX_LISTED_PODS = 5;

  /** Matches the jumps to portmap's main chain, from the chains PREROUTING and OUTPUT. */
  private static final Pattern MAIN_JUMP = Pattern.compile("(?:jump|-j) " + MAIN_CHAIN);

  /**
   * The time for which rules must be missing before they are restored. A runtime that stops a pod
   * deletes the rules first, and a firewall reload may take several transactions.
   */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

  private final CommandRunner commands;
  private final CniCachePodLister cache;
  private final List<Path> pluginDirs;
  private final Path linkDir;
  private final Path hostRoot;
  private final Queue<DeletedRule> deleted = new ArrayBlockingQueue<>(MAX_DELETED_RULES);

  /** The mappings of deleted rules that have not been restored, by the pod's chain name. */
  private final Map<String, Set<PortMapping>> unrestored = new HashMap<>();

  /** The pods whose rules were restored, by sandbox ID. */
  private final Map<String, Sandbox> restored = new HashMap<>();

  /** The iptables program or {@link #NFTABLES} that last had portmap's rules; null if unknown. */
  private volatile @Nullable String backend;

  private record DeletedRule(String chain, PortMapping mapping) {}

  private record Sandbox(
      String id, RunningPod pod, Map<?, ?> result, Collection<PortMapping> mappings) {

    String describe() {
      return "%s/%s (hostPort %s)"
          .formatted(
              pod.namespace(),
              pod.name(),
              mappings.stream()
                  .map(each -> each.hostPort() + "/" + each.protocol())
                  .sorted()
                  .collect(Collectors.joining(", ")));
    }
  }

  /**
   * Creates a restorer.
   *
   * @param results the directory of the runtime's CNI result cache
   * @param pluginDirs the directories in which to search for portmap, in order
   * @param linkDir a private directory for the links through which portmap finds iptables
   * @param hostRoot the host's root directory, which has its programs and the lock of
   *     iptables-legacy
   */
  public HostPortRestorer(
      CommandRunner commands, Path results, List<Path> pluginDirs, Path linkDir, Path hostRoot) {
    this.commands = commands;
    this.cache = new CniCachePodLister(results);
    this.pluginDirs = List.copyOf(pluginDirs);
    this.linkDir = linkDir;
    this.hostRoot = hostRoot;
  }

  /** Records a rule that the kernel reports as deleted, if the rule implemented a hostPort. */
  public void onRuleDeleted(NetlinkMessage rule) {
    var chain = rule.get(CHAIN_ATTRIBUTE).text();
    var mapping = chain.startsWith(POD_CHAIN_PREFIX) ? PortMapping.ofRule(rule) : null;
    if (mapping != null) {
      backend = NFT_PROGRAM;
      var _ = deleted.offer(new DeletedRule(chain, mapping));
    }
  }

  /**
   * Restores missing rules. Returns a description of the pods whose hostPorts are still lost, with
   * the fix, or null if there are none. Starts no process if no pod has a hostPort.
   */
  public @Nullable Problem restore() throws IOException {
    removeRulesOfStoppedPods();
    if (findLost().isEmpty()) {
      return null;
    }
    LockSupport.parkNanos(SETTLE_TIME.toNanos());
    var failed = new TreeSet<String>();
    var reason = "";
    for (var sandbox : findLost()) {
      try {
        portmap("ADD", sandbox);
        restored.put(sandbox.id(), sandbox);
        unrestored.remove(chainOf(sandbox.id()));
        LOG.atInfo().log("restored the portmap rules of pod {}", sandbox.describe());
      } catch (IOException unrepaired) {
        failed.add(sandbox.describe());
        reason = String.valueOf(unrepaired.getMessage());
      }
    }
    removeRulesOfStoppedPods();
    return failed.isEmpty()
        ? null
        : Problem.error(
                "the hostPort rules of %d pods were deleted and cannot be restored"
                    .formatted(failed.size()),
                "delete these pods: " + TextFormatting.first(failed, MAX_LISTED_PODS))
            .withDetails(reason);
  }

  /**
   * Deletes restored rules whose pod has stopped. The runtime normally does that, but it may have
   * deleted the pod's rules just before they were restored.
   */
  private void removeRulesOfStoppedPods() throws IOException {
    if (!restored.isEmpty()) {
      var stopped = new HashMap<>(restored);
      cache.running().forEach(each -> stopped.remove(each.id()));
      for (var sandbox : stopped.values()) {
        restored.remove(sandbox.id());
        portmap("DEL", sandbox);
      }
    }
  }

  private List<Sandbox> findLost() throws IOException {
    for (var rule = deleted.poll(); rule != null; rule = deleted.poll()) {
      unrestored.computeIfAbsent(rule.chain(), _ -> new HashSet<>()).add(rule.mapping());
    }
    var listings = new HashMap<Boolean, String>();
    var lost = new LinkedHashMap<String, Sandbox>();
    for (var each : cache.running()) {
      var chain = chainOf(each.id());
      var cached = PortMapping.ofCachedResult(each.cached());
      Collection<PortMapping> mappings =
          cached.isEmpty() ? unrestored.getOrDefault(chain, Set.of()) : cached;
      for (var address : each.pod().addresses()) {
        boolean v6 = address.isV6();
        if (mappings.stream().noneMatch(mapping -> mapping.appliesTo(v6))) {
          continue;
        }
        var rules = listings.get(v6);
        if (rules == null) {
          rules = listRules(v6);
          listings.put(v6, rules);
        }
        // portmap never deletes the jumps to its main chain. If they exist and the cache
        // has no mappings, then portmap itself has deleted the pod's rules.
        boolean intact =
            MAIN_JUMP.matcher(rules).results().count() >= 2
                && (cached.isEmpty()
                    || rules.contains("jump " + chain)
                    || rules.contains("-j " + chain));
        // The nftables backend of portmap writes the sandbox ID as a rule's whole comment.
        if (!intact && !rules.contains("comment \"" + each.id() + '"')) {
          lost.put(chain, new Sandbox(each.id(), each.pod(), each.result(), mappings));
        }
      }
    }
    unrestored.keySet().retainAll(lost.keySet());
    return List.copyOf(lost.values());
  }

  /** Lists the NAT rules of all backends that portmap can use, and notes which one it uses. */
  private String listRules(boolean v6) throws IOException {
    var nft = listTable(v6, "nat");
    var legacy = LegacyIptables.rules(commands, v6);
    if (nft.contains(MAIN_CHAIN) != legacy.contains(MAIN_CHAIN)) {
      backend = nft.contains(MAIN_CHAIN) ? NFT_PROGRAM : LegacyIptables.PROGRAM;
    }
    var own = listTable(v6, "cni_hostport");
    if (!own.isEmpty() && !(nft + legacy).contains(MAIN_CHAIN)) {
      backend = NFTABLES;
    }
    return nft + legacy + own;
  }

  private boolean hostHas(String program) {
    return Stream.of("usr/sbin", "usr/bin", "sbin", "bin", "usr/local/sbin", "usr/local/bin")
        .anyMatch(each ->
            Files.exists(hostRoot.resolve(each).resolve(program), LinkOption.NOFOLLOW_LINKS));
  }

  /** Returns a warning if the host lacks the programs that portmap runs, or else null. */
  public @Nullable Problem missingPrograms() {
    return hostHas("iptables") || hostHas(NftCommand.PROGRAM)
        ? null
        : Problem.warning(
            "pods with a hostPort cannot start, because the host has neither nft nor iptables",
            "install the package nftables");
  }

  private String listTable(boolean v6, String table) throws IOException {
    return new NftCommand(commands)
        .listIfPresent("table %s %s".formatted(v6 ? "ip6" : "ip", table));
  }

  private void portmap(String verb, Sandbox sandbox) throws IOException {
    var program = backend == null && !hostHas("iptables") ? NFTABLES : backend;
    if (program == null) {
      throw new IOException("the iptables backend of the container runtime is unknown");
    }
    var plugin = find("portmap", pluginDirs.stream());
    var searchPath = Objects.toString(System.getenv("PATH"), "") + ":/usr/sbin:/sbin";
    boolean nftables = program.equals(NFTABLES);
    Files.createDirectories(linkDir);
    for (var name : nftables ? List.<String>of() : List.of("iptables", "ip6tables")) {
      var iptables = find(program, Stream.of(searchPath.split(":", -1)).map(Path::of));
      Files.deleteIfExists(linkDir.resolve(name));
      Files.createSymbolicLink(linkDir.resolve(name), iptables);
    }
    var config =
        Map.of(
            "cniVersion",
            Objects.toString(sandbox.result().get("cniVersion"), "0.4.0"),
            "name",
            HostNetworkSettings.NETWORK,
            "type",
            "portmap",
            "backend",
            nftables ? NFTABLES : "iptables",
            "prevResult",
            sandbox.result(),
            "runtimeConfig",
            Map.of("portMappings", sandbox.mappings().stream().map(PortMapping::fields).toList()));
    // portmap requires a value for CNI_NETNS, but changes only the host's namespace.
    var environment =
        Map.of(
            "CNI_COMMAND",
            verb,
            "CNI_CONTAINERID",
            sandbox.id(),
            "CNI_NETNS",
            "/nonexistent",
            "CNI_IFNAME",
            "eth0",
            "CNI_PATH",
            String.valueOf(plugin.getParent()),
            "XTABLES_LOCKFILE",
            hostRoot.resolve("run/xtables.lock").toString(),
            "PATH",
            linkDir.toAbsolutePath() + ":" + searchPath);
    var command = List.of(plugin.toString());
    var output = commands.attempt(environment, JSON.std.asString(config), command);
    if (output.exit() != 0) {
      throw commands.failed(command, output);
    }
  }

  private static Path find(String program, Stream<Path> directories) throws IOException {
    return directories
        .map(directory -> directory.resolve(program))
        .filter(Files::isExecutable)
        .findFirst()
        .orElseThrow(() -> new IOException(program + " is not installed"));
  }

  /** Returns the name of the chain in which portmap stores the DNAT rules of a pod sandbox. */
  private static String chainOf(String sandbox) {
    try {
      var name = (HostNetworkSettings.NETWORK + sandbox).getBytes(StandardCharsets.UTF_8);
      var hash = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-512").digest(name));
      return (POD_CHAIN_PREFIX + hash).substring(0, CHAIN_NAME_LENGTH);
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }
}
