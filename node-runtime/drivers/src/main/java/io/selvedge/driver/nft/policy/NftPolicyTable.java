// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.NetworkPolicyRuleTable;
import io.selvedge.driver.netlink.Conntrack;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.nft.NftCounter;
import io.selvedge.driver.nft.NftElement;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NftTransaction;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.plan.policy.CompiledPolicyDelta;
import io.selvedge.plan.policy.CompiledPolicyPart;
import io.selvedge.plan.policy.CompiledPolicyPart.AllowedBridgePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link NetworkPolicyRuleTable} implemented by two nftables tables named {@code
 * selvedge-policy}. The table in family inet evaluates connections, and the table in family bridge
 * is the port filter.
 *
 * <p>nft(8) writes the fixed rules. Every other change is one netlink transaction for both tables
 * that contains only the difference.
 */
public final class NftPolicyTable implements NetworkPolicyRuleTable {

  /** The name of the file in the node's data directory that closes the ports at boot. */
  public static final String BOOT_FILE = "boot.nft.policy";

  static final List<NftTableName> TABLES = List.of(NftTableName.POLICY, NftTableName.POLICY_BRIDGE);

  private static final Path BRIDGE_NETFILTER = Path.of("/proc/sys/net/bridge");
  private static final int MAX_BOOT_FILE_BYTES = 1 << 20;

  private final Path bootFile;
  private final Path bridgeNetfilter;
  private final Nftables nftables;
  private final PodBridgeClient podBridge;

  /** The translator for changes, or null if a full synchronization is required first. */
  private @Nullable PolicyToNftTranslator translator;

  private boolean hasPortFilter = true;
  private boolean hasBridgeNetfilter = true;

  /** Whether another program may have changed these tables since the last check. */
  private final AtomicBoolean changeReported = new AtomicBoolean();

  private boolean monitored;

  /** The number of operations with which the current synchronization has repaired fixed rules. */
  private int repairs;

  /**
   * Creates a policy table for the network namespace of the calling thread. The commands must run
   * in the same namespace.
   */
  public NftPolicyTable(CommandRunner commands, Path dataDir) throws IOException {
    this(commands, dataDir, BRIDGE_NETFILTER);
  }

  /** Creates a policy table that detects br_netfilter by the existence of the given path. */
  NftPolicyTable(CommandRunner commands, Path dataDir, Path bridgeNetfilter) throws IOException {

    this.bootFile = dataDir.resolve(BOOT_FILE);
    this.bridgeNetfilter = bridgeNetfilter;
    this.nftables = new Nftables(commands);
    this.podBridge = new PodBridgeClient(Netlink.routing());
  }

  /**
   * Makes {@link #isUntouched} ignore the transactions for other tables, which are frequent on many
   * hosts. The returned listener must receive the netlink port ID of the sender of every change to
   * these tables, or 0 if events may have been missed. It may run on any thread.
   *
   * @param touched runs when another program may have changed these tables
   */
  public IntConsumer monitor(Runnable touched) {
    monitored = true;
    return sender -> {
      // The rare changes of the fixed rules also have another sender.
      if (sender != nftables.netlink().port()) {
        changeReported.set(true);
        touched.run();
      }
    };
  }

  @Override
  public int sync(String bridge, Collection<Cidr> podCidrs, Collection<CompiledPolicyPart> all)
      throws IOException {
    translator = null;
    changeReported.set(false);
    nftables.startTracking();
    repairs = 0;
    var found = new EnumMap<NftTableName, PolicyNftTableContent>(NftTableName.class);
    var fixed = install(bridge, podCidrs, (rules, family) -> repair(rules, family, found));
    var next = new PolicyToNftTranslator(fixed, all);
    var desired = next.start(all);
    var inet = found.getOrDefault(NftTableName.POLICY, new PolicyNftTableContent()).sets();
    var opened =
        addresses(all)
            .filter(address ->
                !inet.getOrDefault(address.isV6() ? "used6" : "used4", Set.of())
                    .contains(NftElement.of(address.bytes())));
    int operations = repairs;
    podBridge.prepare(bridge, opened.toList());
    reserveNodeMacAddresses(fixed);
    operations += write(found, withoutObservedSets(desired));
    operations += releaseMacAddresses(next);
    writeBootFile(fixed);
    translator = next;
    return operations;
  }

  @Override
  public void closePorts(String bridge, Collection<Cidr> podCidrs) throws IOException {
    boolean exists = nftables.exists(NftTableName.POLICY);
    if (exists && isEnforcing()) {
      return;
    }
    var fixed =
        install(
            bridge,
            podCidrs,
            (rules, family) -> {
              if (!exists && !nftables.exists(family)) {
                nftables.replace(rules.table(family, true));
              }
            });
    podBridge.prepare(bridge, List.of());
    writeBootFile(fixed);
  }

  @Override
  public int change(CompiledPolicyDelta change) throws IOException {
    var current = translator;
    if (current == null) {
      throw new IOException(
          "cannot update the policy table incrementally: it has not been synchronized");
    }
    translator = null;
    if (!current.canAdd(change.added())) {
      throw new IOException(
          "cannot update the policy table incrementally: a pod has a new address family");
    }
    var difference = current.apply(change.removed(), change.added());
    var opened = addresses(change.added()).toList();
    if (!opened.isEmpty()) {
      podBridge.prepare(current.fixed().bridge(), opened);
    }
    int operations = write(difference.from(), difference.to());
    if (addresses(change.removed()).findAny().isPresent()) {
      operations += releaseMacAddresses(current);
    }
    translator = current;
    return operations;
  }

  @Override
  public int remove() throws IOException {
    translator = null;
    nftables.startTracking();
    boolean existed = false;
    for (var family : TABLES) {
      existed |= nftables.delete(family);
    }
    if (isEnforcing()) {
      AtomicFile.delete(bootFile);
    }
    return existed ? 1 : 0;
  }

  @Override
  public boolean isEnforcing() {
    return Files.exists(bootFile);
  }

  /** Also adapts to changes of the bridge and the probe pod, which nftables does not report. */
  @Override
  public boolean isUntouched() throws IOException {
    // Only a sync adopts a foreign generation number, because its event may still arrive.
    boolean suspected = changeReported.getAndSet(false) || !monitored;
    if (suspected && !nftables.isUntouched()) {
      changeReported.set(true);
      return false;
    }
    var current = translator;
    if (current == null) {
      return true;
    }
    podBridge.prepare(current.fixed().bridge(), List.of());
    try {
      reserveNodeMacAddresses(current.fixed());
    } catch (IOException changedMeanwhile) {
      return false;
    }
    return isEnforcing() && hasBridgeNetfilter == Files.exists(bridgeNetfilter);
  }

  @Override
  public @Nullable Problem problem() {
    if (!hasPortFilter) {
      return Problem.error(
              "the kernel lacks nftables for bridges, so pods can evade network policies",
              "install a kernel with CONFIG_NF_TABLES_BRIDGE")
          .withDetails(
              hasBridgeNetfilter
                  ? "a pod can use the address of another pod"
                  : "without br_netfilter, policies do not apply between local pods");
    }
    return hasBridgeNetfilter
        ? null
        : Problem.error(
                "the kernel module br_netfilter is not loaded",
                "run: modprobe br_netfilter && echo br_netfilter"
                    + " >/etc/modules-load.d/br_netfilter.conf")
            .withDetails(
                "pods that a network policy isolates cannot reach other pods on this node");
  }

  @Override
  public void forgetConnections(Collection<IpAddress> addresses) throws IOException {
    var keys = addresses.stream().map(IpAddress::bytes).collect(Collectors.toSet());
    if (!keys.isEmpty()) {
      Conntrack.delete(
          nftables.netlink(),
          (original, reply) ->
              Stream.of(original, reply)
                  .flatMap(tuple -> Stream.of(tuple.source(), tuple.destination()))
                  .anyMatch(address -> keys.contains(Bytes.of(address))));
    }
  }

  @Override
  public Map<DropReason, Long> droppedPackets() throws IOException {
    var dropped = new EnumMap<DropReason, Long>(DropReason.class);
    for (var family : TABLES) {
      var counters = nftables.counters(family);
      for (var reason : DropReason.values()) {
        var name =
            switch (reason) {
              case INGRESS -> StaticPolicyNftRules.DROP_INGRESS;
              case EGRESS -> StaticPolicyNftRules.DROP_EGRESS;
              case CLOSED_PORT -> StaticPolicyNftRules.DROP_CLOSED;
              case SPOOFED -> StaticPolicyNftRules.DROP_SPOOFED;
            };
        dropped.merge(
            reason, counters.getOrDefault(name, new NftCounter(0, 0)).packets(), Long::sum);
      }
    }
    return dropped;
  }

  @Override
  public void close() {
    nftables.close();
    podBridge.netlink().close();
  }

  /** Installs the fixed rules of one table. */
  private interface TableInstaller {
    void install(StaticPolicyNftRules rules, NftTableName family) throws IOException;
  }

  /** Installs each table that the kernel supports, and returns the rules for these tables. */
  private StaticPolicyNftRules install(
      String bridge, Collection<Cidr> podCidrs, TableInstaller installer) throws IOException {
    hasBridgeNetfilter = Files.exists(bridgeNetfilter);
    var rules = new StaticPolicyNftRules(bridge, List.copyOf(podCidrs), true, hasBridgeNetfilter);
    try {
      installer.install(rules, NftTableName.POLICY_BRIDGE);
      hasPortFilter = true;
    } catch (IOException failed) {
      if (nftables.exists(NftTableName.POLICY_BRIDGE)
          || !String.valueOf(failed.getMessage())
              .matches("(?s).*process rule: (.* not supported|No such file).*")) {
        throw failed;
      }
      hasPortFilter = false;
      rules = new StaticPolicyNftRules(bridge, rules.podCidrs(), false, hasBridgeNetfilter);
    }
    installer.install(rules, NftTableName.POLICY);
    return rules;
  }

  /** Makes the fixed rules of a table current, and stores the table's remaining content. */
  private void repair(
      StaticPolicyNftRules rules,
      NftTableName family,
      Map<NftTableName, PolicyNftTableContent> found)
      throws IOException {
    var fixed = rules.table(family, false);
    var table = nftables.read(family);
    if (table == null || !table.matches(fixed)) {
      // If the table must be replaced, the ports stay closed until the next write. The port filter
      // closes first, because its open ports would admit packets while the policies are missing.
      var closed = family == NftTableName.POLICY ? rules.families().reversed() : List.of(family);
      boolean kept =
          nftables.install(
              fixed, () -> closed.stream().map(each -> rules.table(each, true)).toList());
      if (!kept && closed.size() > 1) {
        repair(rules, NftTableName.POLICY_BRIDGE, found);
      }
      repairs++;
      table = nftables.read(family);
    }
    if (table == null) {
      throw new IOException("another program has deleted the nftables table " + family.fullName());
    }
    var state = new PolicyNftTableContent();
    for (var entry : table.chains().entrySet()) {
      var name = entry.getKey();
      var chain = entry.getValue();
      var declared = fixed.chains().get(name);
      boolean ingress = name.equals(StaticPolicyNftRules.INGRESS_CHAIN);
      if (ingress && chain.drops()) {
        var transaction = new NftTransaction();
        transaction.resetPolicy(family, name);
        repairs += nftables.commit(transaction);
      }
      if (ingress && !chain.base()) {
        var transaction = new NftTransaction();
        transaction.flushChain(family, name);
        transaction.deleteChain(family, name);
        repairs += nftables.commit(transaction);
      } else if (declared == null || declared.rules() == null) {
        state
            .chains()
            .put(
                name,
                chain.comments().stream()
                    .map(comment -> new EncodedNftRule(comment, Bytes.EMPTY))
                    .toList());
      }
    }
    for (var object : table.objects().entrySet()) {
      if (List.of("set", "map").contains(object.getValue())) {
        state.sets().put(object.getKey(), elements(family, object.getKey()));
      }
    }
    found.putAll(withoutObservedSets(Map.of(family, state)));
  }

  private Set<NftElement> elements(NftTableName family, String set) throws IOException {
    return new HashSet<>(nftables.elements(family, set));
  }

  /** Removes the sets whose elements do not come from the resources from a state. */
  private static Map<NftTableName, PolicyNftTableContent> withoutObservedSets(
      Map<NftTableName, PolicyNftTableContent> tables) {
    var ports = tables.get(NftTableName.POLICY_BRIDGE);
    if (ports != null) {
      StaticPolicyNftRules.SENDER_SETS.forEach(ports.sets()::remove);
      ports.sets().remove(StaticPolicyNftRules.NODE_MACS);
    }
    return tables;
  }

  /**
   * Prevents pods from using the MAC addresses of the bridge and the probe pod. This is not counted
   * as an operation, because it follows the node's own changes and repairs no drift.
   */
  private void reserveNodeMacAddresses(StaticPolicyNftRules rules) throws IOException {
    if (rules.portFilter()) {
      var set = StaticPolicyNftRules.NODE_MACS;
      var found = new PolicyNftTableContent();
      found.sets().put(set, elements(NftTableName.POLICY_BRIDGE, set));
      var desired = new PolicyNftTableContent();
      var addresses = podBridge.nodeMacAddresses(rules.bridge());
      desired.sets().put(set, addresses.stream().map(NftElement::of).collect(Collectors.toSet()));
      write(Map.of(NftTableName.POLICY_BRIDGE, found), Map.of(NftTableName.POLICY_BRIDGE, desired));
    }
  }

  /** Forgets the MAC addresses of the ports that are no longer open. */
  private int releaseMacAddresses(PolicyToNftTranslator ports) throws IOException {
    if (!ports.fixed().portFilter()) {
      return 0;
    }
    var found = new PolicyNftTableContent();
    for (var set : StaticPolicyNftRules.SENDER_SETS) {
      found.sets().put(set, elements(NftTableName.POLICY_BRIDGE, set));
    }
    var valid = new HashSet<NftElement>();
    for (var sender : found.sets().getOrDefault(StaticPolicyNftRules.SENDERS, Set.of())) {

      var port = NftElement.of(sender.keyPart(0, 16));
      if (ports.isOpen(port)) {
        valid.addAll(List.of(sender, port, NftElement.of(sender.keyPart(16, 6))));
      }
    }
    var retained = new PolicyNftTableContent();
    found
        .sets()
        .forEach((name, elements) ->
            retained
                .sets()
                .put(name, elements.stream().filter(valid::contains).collect(Collectors.toSet())));
    return write(
        Map.of(NftTableName.POLICY_BRIDGE, found), Map.of(NftTableName.POLICY_BRIDGE, retained));
  }

  private static Stream<IpAddress> addresses(Collection<CompiledPolicyPart> resources) {
    return resources.stream()
        .flatMap(each ->
            each instanceof AllowedBridgePort port ? Stream.of(port.address()) : Stream.empty());
  }

  private int write(
      Map<NftTableName, PolicyNftTableContent> from, Map<NftTableName, PolicyNftTableContent> to)
      throws IOException {
    try {
      var transaction = new NftTransaction();
      to.forEach((family, state) ->
          state.writeChanges(
              from.getOrDefault(family, new PolicyNftTableContent()), family, transaction));
      return nftables.commit(transaction);
    } catch (Netlink.RejectedException rejected) {
      throw new IOException(
          "failed to update the nftables tables %s: %s"
              .formatted(NftTableName.POLICY.shortName(), rejected.getMessage()),
          rejected);
    }
  }

  private void writeBootFile(StaticPolicyNftRules rules) throws IOException {
    // The script fails if a table exists, so that it cannot close ports that are open.
    var script =
        rules.families().stream()
            .map(family ->
                "create table " + family.fullName() + "\n" + rules.table(family, true).script())
            .collect(Collectors.joining());
    if (!isEnforcing() || !BoundedFileReader.head(bootFile, MAX_BOOT_FILE_BYTES).equals(script)) {
      AtomicFile.write(bootFile, script);
    }
  }
}
