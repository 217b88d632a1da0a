// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.policy;

import io.selvedge.driver.nft.NftElement;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.NftTransaction;
import io.selvedge.model.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The installed or desired content of one policy table, as far as it is written over netlink, or
 * the part of that content that a change affects.
 *
 * @param chains the rules of each chain, by name
 * @param sets the elements of each set or map, by name
 */
record PolicyNftTableContent(
    Map<String, List<EncodedNftRule>> chains, Map<String, Set<NftElement>> sets) {
  private static final int DEVICE_NAME_BYTES = 16;

  PolicyNftTableContent() {
    this(new HashMap<>(), new HashMap<>());
  }

  /** The type of a set that rules create on demand. The set's name starts with its type. */
  enum SetType {
    ADDRESSES("addresses"),
    CIDRS("cidrs"),
    PORTS("ports");

    private final String prefix;

    SetType(String prefix) {
      this.prefix = prefix;
    }

    String nftName(String name, boolean v6) {
      return prefix + (v6 ? "6_" : "4_") + name;
    }

    boolean isTypeOf(String nftName) {
      return nftName.startsWith(nftName("", false)) || nftName.startsWith(nftName("", true));
    }

    static boolean isV6(String nftName) {
      return nftName.charAt(nftName.indexOf('_') - 1) == '6';
    }
  }

  /**
   * Adds the operations that turn another state into this state. Each object is created before its
   * first reference, and deleted after its last one.
   */
  void writeChanges(PolicyNftTableContent from, NftTableName table, NftTransaction transaction) {
    var rewritten = new ArrayList<>(minus(chains.keySet(), from.chains.keySet()));
    for (var chain : rewritten) {
      if (chain.equals(StaticPolicyNftRules.INGRESS_CHAIN)) {
        transaction.addForwardChain(table, chain, StaticPolicyNftRules.INGRESS_PRIORITY);
      } else {
        transaction.addChain(table, chain);
      }
    }
    from.chains.forEach((chain, rules) -> {
      var desired = chains.get(chain);
      if (desired == null || !comments(rules).equals(comments(desired))) {
        transaction.flushChain(table, chain);
        rewritten.add(chain);
      }
    });
    sets.forEach((set, desired) -> {
      if (!from.sets.containsKey(set)) {
        addSet(table, set, transaction);
      }
      var installed = from.sets.getOrDefault(set, Set.of());
      transaction.deleteElements(table, set, minus(installed, desired));
      transaction.addElements(table, set, minus(desired, installed));
    });
    for (var chain : rewritten) {
      chains
          .getOrDefault(chain, List.of())
          .forEach(
              rule -> transaction.appendRule(table, chain, rule.expressions(), rule.comment()));
    }
    minus(from.sets.keySet(), sets.keySet()).forEach(set -> transaction.deleteSet(table, set));
    minus(from.chains.keySet(), chains.keySet())
        .forEach(chain -> transaction.deleteChain(table, chain));
  }

  private static void addSet(NftTableName table, String set, NftTransaction transaction) {
    boolean v6 = SetType.isV6(set);
    int type = v6 ? 8 : 7;
    int length = v6 ? 16 : 4;
    if (SetType.PORTS.isTypeOf(set)) {
      // The key is an address, a protocol (type 12) and a port (type 13).
      transaction.addSet(table, set, type << 12 | 12 << 6 | 13, length + 8, false);
    } else {
      transaction.addSet(table, set, type, length, SetType.CIDRS.isTypeOf(set));
    }
  }

  private static List<String> comments(List<EncodedNftRule> rules) {
    return rules.stream().map(EncodedNftRule::comment).toList();
  }

  private static <T> List<T> minus(Set<T> all, Set<T> excluded) {
    return all.stream().filter(each -> !excluded.contains(each)).toList();
  }

  /** Returns a device name as a field of a key. */
  static Bytes device(String name) {
    return Bytes.of(Arrays.copyOf(name.getBytes(StandardCharsets.UTF_8), DEVICE_NAME_BYTES));
  }
}
