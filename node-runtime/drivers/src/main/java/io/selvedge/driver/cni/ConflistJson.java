// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.model.Cidr;
import io.selvedge.plan.CniConflist;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Converts a CNI configuration list to and from the JSON format of CNI 0.4.0. */
final class ConflistJson {
  private ConflistJson() {}

  /** Renders the list, followed by the plugins that other programs have chained to it. */
  static String render(CniConflist conflist, CniPluginInstaller scripts, List<Object> chained)
      throws IOException {
    // A pod gets one address from each range set, taken from the first range with a free
    // address.
    var families =
        conflist.podCidrs().stream()
            .collect(
                Collectors.groupingBy(
                    Cidr::isV6,
                    TreeMap::new,
                    Collectors.mapping(ConflistJson::range, Collectors.toList())));
    // Let the bridge plugin assign gateway addresses only if each IP family has one pod CIDR,
    // because it rejects two IPv4 gateways on one bridge. The node agent assigns these
    // addresses in any case.
    boolean gateway = families.size() == conflist.podCidrs().size();
    var ipam = new LinkedHashMap<String, Object>();
    ipam.put("type", scripts.areUsed() ? CniPluginInstaller.IPAM : CniPluginInstaller.HOST_LOCAL);
    ipam.put("dataDir", scripts.ipamDir().toString());
    ipam.put("ranges", List.copyOf(families.values()));
    if (!gateway) {
      ipam.put(
          "routes",
          families.keySet().stream().map(v6 -> Map.of("dst", v6 ? "::/0" : "0.0.0.0/0")).toList());
    }

    var bridge = new LinkedHashMap<String, Object>();
    bridge.put("type", "bridge");
    bridge.put("bridge", conflist.bridge());
    bridge.put("isGateway", gateway);
    bridge.put("isDefaultGateway", gateway);
    bridge.put("ipMasq", false);
    bridge.put("hairpinMode", true);
    bridge.put("mtu", conflist.mtu());
    bridge.put("ipam", ipam);

    var list = new LinkedHashMap<String, Object>();
    list.put("cniVersion", "0.4.0");
    list.put("name", conflist.name());
    // CRI-O fails a pod if CHECK fails, which it does with older versions of the bandwidth
    // plugin.
    list.put("disableCheck", true);
    var plugins = new ArrayList<Object>();
    plugins.add(bridge);
    plugins.add(pluginWithCapability("portmap", "portMappings"));
    plugins.add(pluginWithCapability("bandwidth", "bandwidth"));
    if (scripts.areUsed()) {
      plugins.add(Map.of("type", CniPluginInstaller.POLICY));
    }
    plugins.addAll(chained);
    list.put("plugins", plugins);
    return JSON.std
            .with(JSON.Feature.PRETTY_PRINT_OUTPUT, JSON.Feature.WRITE_NULL_PROPERTIES)
            .asString(list)
        + "\n";
  }

  /** Returns the type of a plugin's configuration, or an empty string if it has none. */
  static String type(@Nullable Object plugin) {
    return plugin instanceof Map<?, ?> fields && fields.get("type") instanceof String type
        ? type
        : "";
  }

  /** Returns the plugins of other programs that follow the bridge in a conflist. */
  static List<Object> chainedPlugins(String text) {
    return read(text).get("plugins") instanceof List<?> plugins
        ? plugins.stream()
            .dropWhile(each -> !type(each).equals("bridge"))
            .filter(each -> !type(each).isEmpty() && !CniPluginInstaller.isOwn(type(each)))
            .map(Object.class::cast)
            .toList()
        : List.of();
  }

  /** Returns the fields of a JSON object, or no fields if the text is anything else. */
  static Map<?, ?> read(String text) {
    try {
      return JSON.std.anyFrom(text) instanceof Map<?, ?> fields ? fields : Map.of();
    } catch (IOException invalid) {
      return Map.of();
    }
  }

  /** Parses a conflist. Returns empty unless {@link #render} would produce the same JSON value. */
  static Optional<CniConflist> parse(String text, CniPluginInstaller scripts) {
    try {
      var list = JSON.std.mapFrom(text);
      if (list != null
          && list.get("plugins") instanceof List<?> plugins
          && plugins.getFirst() instanceof Map<?, ?> bridge
          && bridge.get("ipam") instanceof Map<?, ?> ipam
          && ipam.get("ranges") instanceof List<?> ranges
          && bridge.get("mtu") instanceof Integer mtu) {
        var cidrs = new TreeSet<Cidr>();
        for (Object set : ranges) {
          for (Object range : set instanceof List<?> all ? all : List.of()) {
            if (range instanceof Map<?, ?> part) {
              cidrs.add(Cidr.parse(String.valueOf(part.get("subnet"))));
            }
          }
        }
        var name = String.valueOf(list.get("name"));
        var read = new CniConflist(name, String.valueOf(bridge.get("bridge")), mtu, cidrs);
        return Optional.of(read).filter(each -> rendersAs(each, scripts, text));
      }
    } catch (IOException | IllegalArgumentException | NoSuchElementException broken) {
      return Optional.empty();
    }
    return Optional.empty();
  }

  /**
   * Returns the address range that the host-local IPAM plugin may assign from a pod CIDR. The range
   * excludes the address that is reserved for health probes.
   */
  private static SequencedMap<String, Object> range(Cidr cidr) {
    var range = new LinkedHashMap<String, Object>();
    range.put("subnet", cidr.toString());
    var probe = cidr.probeAddress();
    if (probe != null) {
      range.put("rangeEnd", cidr.address(cidr.index(probe) - 1).toString());
    }
    return range;
  }

  private static boolean rendersAs(CniConflist conflist, CniPluginInstaller scripts, String text) {
    try {
      return read(render(conflist, scripts, chainedPlugins(text))).equals(read(text));
    } catch (IOException unprintable) {
      return false;
    }
  }

  private static SequencedMap<String, Object> pluginWithCapability(String type, String capability) {
    var plugin = new LinkedHashMap<String, Object>();
    plugin.put("type", type);
    plugin.put("capabilities", Map.of(capability, true));
    return plugin;
  }
}
