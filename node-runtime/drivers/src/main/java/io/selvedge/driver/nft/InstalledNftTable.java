// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The structure of an nftables table in the kernel, without the elements of its sets.
 *
 * @param dormant whether the table's base chains are disabled
 * @param objects the kind of each named object: {@code set}, {@code map}, {@code counter} or {@code
 *     quota}
 * @param edited the chains whose hook or rules have changed although their comments have not
 */
public record InstalledNftTable(
    boolean dormant,
    Map<String, String> objects,
    Map<String, InstalledChain> chains,
    Set<String> edited) {
  /**
   * A chain in the kernel.
   *
   * @param drops whether the policy of a base chain drops packets
   * @param comments the comment of each rule
   * @param hash a hash of the hook and the compiled rules
   */
  public record InstalledChain(boolean base, boolean drops, List<String> comments, int hash) {}

  /** Returns whether the table has the desired objects, chains and rules. */
  public boolean matches(NftTable desired) {
    for (var entry : desired.chains().entrySet()) {
      var chain = entry.getValue();
      var found = chains.get(entry.getKey());
      if (found == null
          || found.drops()
          || found.base() == chain.hook().isEmpty()
          || (chain.rules() != null
              && (edited.contains(entry.getKey())
                  || !found.comments().equals(desired.comments(chain))))) {
        return false;
      }
    }
    return !dormant
        && objects.keySet().containsAll(desired.objects().keySet())
        && (desired.name().isShared()
            || (objects.size() == desired.objects().size()
                && chains.size() == desired.chains().size()));
  }

  /** Returns a script that removes what {@link NftTable#script} replaces or does not contain. */
  String cleanupScript(NftTable desired) {
    var flushes = new StringBuilder();
    var deletions = new StringBuilder();
    boolean shared = desired.name().isShared();
    var table = " " + desired.name().fullName() + " ";
    objects.forEach((name, kind) -> {
      if (desired.elements().containsKey(name)) {
        flushes.append("flush " + kind + table + name + "\n");
      } else if (!shared && !desired.objects().containsKey(name)) {
        deletions.append("delete " + kind + table + name + "\n");
      }
    });
    chains.forEach((name, found) -> {
      var chain = desired.chains().get(name);
      boolean surplus = chain == null ? !shared : found.base() == chain.hook().isEmpty();
      if (surplus || (chain != null && chain.rules() != null)) {
        flushes.append("flush chain" + table + name + "\n");
      }
      if (surplus) {
        deletions.append("delete chain" + table + name + "\n");
      }
    });
    return flushes.append(deletions).toString();
  }
}
