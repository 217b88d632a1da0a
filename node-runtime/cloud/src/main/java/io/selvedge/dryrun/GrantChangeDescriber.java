// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dryrun;

import io.selvedge.dryrun.DryRunResult.ChangeKind;
import io.selvedge.dryrun.DryRunResult.NodeChange;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.TextFormatting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Describes the difference between two versions of a node's grant for users. */
final class GrantChangeDescriber {
  private GrantChangeDescriber() {}

  /**
   * Compares two grants, either of which may be null. Returns null if there is no user-visible
   * difference.
   */
  static @Nullable NodeChange of(@Nullable NodeGrant before, @Nullable NodeGrant after) {
    if (after == null) {
      return before == null ? null : new NodeChange(ChangeKind.REMOVE, before.name(), "");
    }
    if (before == null) {
      var details =
          "%s at site %s, pod CIDRs %s"
              .formatted(texts(after.roles()), after.site(), texts(after.podCidrs()));
      return new NodeChange(ChangeKind.ADD, after.name(), details);
    }
    var details = new ArrayList<String>();
    addIfChanged(details, "name", before.name(), after.name());
    addIfChanged(details, "roles", texts(before.roles()), texts(after.roles()));
    addIfChanged(details, "site", before.site(), after.site());
    addIfChanged(details, "zone", before.zone(), after.zone());
    addIfChanged(details, "region", before.region(), after.region());
    addIfChanged(details, "pods", texts(before.podCidrs()), texts(after.podCidrs()));
    addIfChanged(
        details, "addresses", texts(before.publicAddresses()), texts(after.publicAddresses()));
    addIfChanged(details, "port", port(before), port(after));
    return details.isEmpty()
        ? null
        : new NodeChange(ChangeKind.CHANGE, after.name(), String.join(", ", details));
  }

  private static String port(NodeGrant grant) {
    return grant.publicPort() == 0 ? "" : Integer.toString(grant.publicPort());
  }

  private static void addIfChanged(
      List<String> details, String field, String before, String after) {
    if (!before.equals(after)) {
      details.add(
          "%s %s (was %s)"
              .formatted(
                  field, after.isEmpty() ? "none" : after, before.isEmpty() ? "none" : before));
    }
  }

  private static String texts(Collection<?> values) {
    return TextFormatting.join(",", values);
  }
}
