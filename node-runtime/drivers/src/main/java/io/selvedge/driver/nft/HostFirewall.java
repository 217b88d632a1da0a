// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.nft.FirewallDropLog.BlockedTraffic;
import io.selvedge.driver.nft.NftPacketTracer.Drop;
import io.selvedge.driver.nft.NftPacketTracer.Hook;
import io.selvedge.model.Cidr;
import io.selvedge.model.EnumNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The firewall of another program on this host, and the command that adds rules to it. A firewall
 * that has a manager gets the manager's command, because the manager deletes other rules when it
 * reloads, and firewalld 2.2 and later even lock their table.
 */
public final class HostFirewall {
  private static final Pattern BASE_CHAIN =
      Pattern.compile("(?m)^table (\\w+ \\S+) \\{|chain (\\S+) \\{\\s+type \\w+ hook (\\w+) ");

  private static final String FIREWALLD = "firewalld";
  private static final String UFW = "ufw";
  private static final String IPTABLES = "iptables";

  private final CommandRunner host;
  private final String nftChains;
  private final List<BaseChain> chains = new ArrayList<>();

  /** A base chain, with its table as in {@link Drop}. */
  private record BaseChain(String table, String name, String hook) {
    boolean has(Drop drop) {
      return table.equals(drop.table()) && name.equals(drop.baseChain());
    }

    boolean sees(boolean v6) {
      return !table.startsWith("ip") || table.startsWith("ip6") == v6;
    }

    /** Tables with the names of iptables and lowercase chains are written with nft(8). */
    String tool() {
      if (LegacyIptables.isTable(table)) {
        return LegacyIptables.table(false);
      }
      return (table + " " + name).matches("ip6? (filter|raw|mangle|nat) [A-Z]+")
          ? IPTABLES
          : "nftables table " + table;
    }
  }

  /** Reads the base chains of other programs. */
  public HostFirewall(CommandRunner host) throws IOException {
    this.host = host;
    nftChains = new NftCommand(host).list("chains");
    var table = "";
    for (var line = BASE_CHAIN.matcher(nftChains); line.find(); ) {
      if (line.group(1) != null) {
        table = line.group(1);
      } else if (!table.contains(" selvedge")) {
        chains.add(new BaseChain(table, line.group(2), line.group(3)));
      }
    }
    for (var hook : Hook.values()) {
      for (boolean v6 : List.of(false, true)) {
        chains.add(new BaseChain(LegacyIptables.table(v6), hook.name(), EnumNames.lower(hook)));
      }
    }
  }

  /** Returns the name of the firewall that has a rule, such as {@code ufw}. */
  public String nameOf(Drop drop) {
    var tool = new BaseChain(drop.table(), drop.baseChain(), "").tool();
    if (!tool.startsWith(IPTABLES)) {
      return drop.table().endsWith(" " + FIREWALLD) ? FIREWALLD : tool;
    }
    boolean legacy = LegacyIptables.isTable(drop.table());
    var listing = legacy ? LegacyIptables.rules(host, false) : nftChains;
    if (listing.contains("INPUT_direct")) {
      return FIREWALLD;
    }
    // The rules of ufw come too late for packets that another program's rule drops.
    boolean followsUfw = drop.chain().startsWith(UFW) || !drop.cause().startsWith("rule ");
    return followsUfw && listing.contains("ufw-user-input") ? UFW : tool;
  }

  /**
   * Returns the forward chain that most likely drops packets which cannot be traced, or null if
   * there is none.
   */
  public @Nullable Drop suspectedForwardChain(boolean v6) throws IOException {
    for (var verdicts : List.of("drop|reject", "jump|goto")) {
      for (var chain : chains) {
        if (chain.hook().equals("forward") && chain.sees(v6) && contains(chain, verdicts)) {
          return new Drop(chain.table(), chain.name(), chain.name(), "not traced");
        }
      }
    }
    return null;
  }

  /**
   * Returns one shell command that adds rules to the firewall that has all the given drops. It
   * covers the other filtering chains of that firewall too, because blocked tunnels hide the drops
   * of the traffic inside them.
   *
   * @param closed prefixes to which Selvedge's own packet filter admits nothing from outside
   */
  public String allowCommand(
      List<BlockedTraffic> blocked, List<HostFirewallAllowRule> rules, Set<Cidr> closed)
      throws IOException {
    var first = blocked.getFirst().drop();
    var name = nameOf(first);
    var tool = new BaseChain(first.table(), first.baseChain(), "").tool();
    var commands = new LinkedHashSet<String>();
    var options = new TreeMap<Hook, Set<String>>();
    for (var chain : chains) {
      var here = blocked.stream().filter(each -> chain.has(each.drop())).toList();
      boolean filters = Stream.of(Hook.values()).anyMatch(hook -> isAt(chain, hook));
      // The output chain of firewalld always rejects some reserved addresses.
      boolean mayHideDrops =
          filters
              && chain.tool().equals(tool)
              && !(name.equals(FIREWALLD) && isAt(chain, Hook.OUTPUT));
      if (here.isEmpty() && !(mayHideDrops && contains(chain, "drop|reject"))) {
        continue;
      }
      // Rules at the end of a chain leave the administrator's own rules in effect.
      var causes = name.equals(UFW) ? blocked : here;
      boolean append =
          !causes.isEmpty() && causes.stream().allMatch(each -> each.drop().isPolicy());
      var traffic = here.stream().map(BlockedTraffic::traffic).toList();
      for (boolean v6 : List.of(false, true)) {
        rules.stream()
            .filter(rule -> filters ? isAt(chain, rule.hook()) : traffic.contains(rule.traffic()))
            .filter(rule -> chain.sees(v6))
            .flatMap(rule -> rule.inFamily(v6))
            .forEach(rule -> {
              switch (name) {
                case FIREWALLD ->
                    rule.firewalld(v6)
                        .forEach(options.computeIfAbsent(rule.hook(), _ -> new TreeSet<>())::add);
                case UFW -> rule.ufw().map(ufw(rule.hook(), append)::concat).forEach(commands::add);
                default -> commands.add(addRule(chain, append, v6, rule));
              }
            });
      }
    }
    if (name.equals(FIREWALLD)) {
      return firewalld(options, closed);
    }
    return tool.startsWith(IPTABLES)
        ? String.join(" && ", commands)
        : "nft '%s'".formatted(String.join("; ", commands));
  }

  private static boolean isAt(BaseChain chain, Hook hook) {
    return chain.hook().equalsIgnoreCase(hook.name());
  }

  /** Returns whether a chain has one of the verdicts, in a rule or as its policy. */
  private boolean contains(BaseChain chain, String verdicts) throws IOException {
    boolean legacy = LegacyIptables.isTable(chain.table());
    var text =
        legacy
            ? LegacyIptables.rules(host, chain.sees(true))
            : new NftCommand(host).listIfPresent("chain " + chain.table() + " " + chain.name());
    var start = legacy ? "^(:|-A )" + chain.name() + ".*" : "";
    return Pattern.compile("(?im)%s[ \t\"](%s)\\b".formatted(start, verdicts)).matcher(text).find();
  }

  private static String addRule(
      BaseChain chain, boolean append, boolean v6, HostFirewallAllowRule rule) {
    var table = chain.table();
    if (!chain.tool().startsWith(IPTABLES)) {
      return String.join(" ", append ? "add" : "insert", "rule", table, chain.name(), rule.nft(v6));
    }
    var program = table.replaceFirst(" ", "tables -t ").replace(" -t filter", "");
    return String.join(" ", program, append ? "-A" : "-I", chain.name(), rule.iptables(v6));
  }

  private static String ufw(Hook hook, boolean append) {
    return (hook == Hook.FORWARD ? "ufw route " : "ufw ")
        + (append ? "allow " : "prepend allow ")
        + (hook == Hook.OUTPUT ? "out " : "");
  }

  /**
   * Uses policies, because the zone {@code trusted} would open all of the host's ports to pods.
   *
   * <p>firewalld 2 applies no policy between two interfaces that no zone lists, so the closed
   * prefixes become sources of the default zone. That zone would then forward all of its packets to
   * them, which a last rule of the policy prevents. This step fails if another zone has the prefix,
   * and is then not needed.
   */
  private static String firewalld(Map<Hook, Set<String>> options, Set<Cidr> closed) {
    var command = new StringBuilder();
    var forward = options.get(Hook.FORWARD);
    if (forward != null) {
      for (var cidr : closed) {
        command.append("firewall-cmd -q --permanent --add-source=%s; ".formatted(cidr));
        forward.add(
            "--add-rich-rule='rule priority=1 family=ipv%d destination address=%s reject'"
                .formatted(cidr.isV6() ? 6 : 4, cidr));
      }
    }
    options.forEach((hook, rules) ->
        command.append(
            "firewall-cmd -q --permanent --new-policy=%s; firewall-cmd --permanent --policy=%1$s --add-ingress-zone=%s && firewall-cmd --permanent --policy=%1$s --add-egress-zone=%s && firewall-cmd --permanent --policy=%1$s %s && "
                .formatted(
                    "selvedge-" + EnumNames.lower(hook),
                    hook == Hook.OUTPUT ? "HOST" : "ANY",
                    hook == Hook.INPUT ? "HOST" : "ANY",
                    String.join(" ", rules))));
    return command + "firewall-cmd --reload";
  }
}
