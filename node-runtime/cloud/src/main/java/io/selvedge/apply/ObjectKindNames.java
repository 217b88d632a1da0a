// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.apply;

import io.selvedge.intent.IntentObjectKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The names by which users refer to kinds of objects: singular, plural and short names. */
public final class ObjectKindNames {
  /** A kind that no manifest declares, because it results from the nodes and Communities. */
  public static final String TUNNEL = "Tunnel";

  /** A kind that no manifest declares, because it results from the ServiceExports. */
  public static final String SERVICE_IMPORT = "ServiceImport";

  /** A kind that no manifest declares: the enrollment state and the keys of a node. */
  public static final String ENROLLMENT = "Enrollment";

  /** A kind that no manifest declares, because it results from the labels of the nodes. */
  public static final String SITE = "Site";

  /** A kind that no manifest declares: a recent entry in the history of the fabric. */
  public static final String EVENT = "Event";

  private static final Map<String, String> SHORT_NAMES =
      Map.ofEntries(
          Map.entry("no", "Node"),
          Map.entry("tun", TUNNEL),
          Map.entry("ev", EVENT),
          Map.entry("comm", "Community"),
          Map.entry("fab", "Fabric"),
          Map.entry("svc", "Service"),
          Map.entry("svcex", "ServiceExport"),
          Map.entry("svcim", SERVICE_IMPORT),
          Map.entry("po", "Pod"),
          Map.entry("ns", "Namespace"),
          Map.entry("netpol", "NetworkPolicy"),
          Map.entry("cnp", "ClusterNetworkPolicy"),
          Map.entry("anp", "AdminNetworkPolicy"),
          Map.entry("banp", "BaselineAdminNetworkPolicy"));

  private static final Set<String> NAMESPACED =
      Set.of(
          "Service",
          "EndpointSlice",
          "ServiceExport",
          SERVICE_IMPORT,
          "GlobalService",
          "NetworkPolicy",
          "Pod");

  private ObjectKindNames() {}

  /** Returns the kind with the given name in any letter case, or null if there is none. */
  public static @Nullable String canonical(String typed) {
    return byName().get(typed.toLowerCase(Locale.ROOT));
  }

  /** Returns all accepted names in lower case. */
  public static Set<String> all() {
    return byName().keySet();
  }

  /** Returns whether the names of objects of a kind have the form {@code NAMESPACE/NAME}. */
  public static boolean isNamespaced(String kind) {
    return NAMESPACED.contains(kind);
  }

  /** Returns the plural of a kind in lower case. */
  public static String plural(String kind) {
    var name = kind.toLowerCase(Locale.ROOT);
    return name.endsWith("y") ? name.substring(0, name.length() - 1) + "ies" : name + "s";
  }

  private static Map<String, String> byName() {
    var kinds = new ArrayList<>(List.of(TUNNEL, SITE, EVENT, SERVICE_IMPORT, ENROLLMENT));
    for (var kind : IntentObjectKind.values()) {
      kinds.add(kind.kindName());
    }
    var names = new HashMap<>(SHORT_NAMES);
    for (var kind : kinds) {
      names.put(kind.toLowerCase(Locale.ROOT), kind);
      names.put(plural(kind), kind);
    }
    return names;
  }
}
