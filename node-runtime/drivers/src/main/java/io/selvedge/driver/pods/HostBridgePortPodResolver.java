// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.plan.policy.PodBridgeAttachment;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Identifies the pods on the bridge from the attachment files, else from the CNI result cache, else
 * from the addresses in the pods' network namespaces. A port stays identified until it is deleted.
 *
 * <p>The CNI plugin writes {@code SANDBOX-DEVICE.pending}, and the acknowledgement replaces that
 * file with {@code PORT.open}. The lines of both files are the boot ID, the sandbox ID, the CNI
 * arguments and the CNI result. The files are not synced to disk, because they are valid only for
 * the current boot.
 */
public final class HostBridgePortPodResolver implements BridgePortPodResolver {
  private static final Logger LOG = LoggerFactory.getLogger(HostBridgePortPodResolver.class);
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
  private static final String MARKER = "enforcing";
  private static final String OPEN = ".open";
  private static final String PENDING = ".pending";
  private static final Pattern MAC = Pattern.compile("\\p{XDigit}{2}(?::\\p{XDigit}{2}){5}");
  private static final int MAX_FILE_BYTES = 64 * 1024;

  /**
   * Makes the kernel send a gratuitous ARP request and an unsolicited neighbor advertisement, by
   * setting the MAC address that the device already has.
   */
  private static final String ANNOUNCE =
      "echo 1 >/proc/sys/net/ipv4/conf/$0/arp_notify; echo 1"
          + " >/proc/sys/net/ipv6/conf/$0/ndisc_notify; exec ip link set dev $0 address $1";

  private final CommandRunner host;
  private final BridgePortClient links;
  private final Path directory;
  private final Path leases;
  private final CniCachePodLister results;
  private final String probePort;
  private final SortedMap<String, IdentifiedBridgePort> identified = new TreeMap<>();
  private final Set<String> acknowledged = new HashSet<>();

  /** The ID of the network namespace at the other end of each port, by port name. */
  private Map<String, Integer> ports = Map.of();

  private long resultsModified;
  private int resultReads;

  /**
   * An identified port.
   *
   * @param file the attachment file, or null if the port was identified from another source
   * @param device the pod's device in the CNI result; empty if it is unknown
   */
  private record IdentifiedBridgePort(
      PodBridgeAttachment pod, String sandbox, @Nullable Path file, Map<?, ?> device) {
    IdentifiedBridgePort withAddresses(List<IpAddress> addresses) {
      return new IdentifiedBridgePort(pod.withAddresses(addresses), sandbox, file, device);
    }
  }

  /**
   * Creates a source for the network namespace of the calling thread.
   *
   * @param results the directory of the CNI result cache
   * @param probePort the bridge port of the probe pod, which is ignored
   */
  public HostBridgePortPodResolver(CommandRunner host, Path ipamDir, Path results, String probePort)
      throws IOException {
    this.host = host;
    this.links = new BridgePortClient(Netlink.routing());
    this.directory = ipamDir.resolve(DIRECTORY);
    this.leases = ipamDir.resolve(HostNetworkSettings.NETWORK);
    this.results = new CniCachePodLister(results);
    this.probePort = probePort;
  }

  @Override
  public BridgePorts read(CniConflist network, boolean portsChanged, Set<String> overdue)
      throws IOException {
    // Read the files before the ports, so that a file without a port is certainly obsolete.
    var files = readFiles();
    if (portsChanged) {
      // A pod still runs after another program has detached its port or deleted the bridge,
      // so it must retain its policies and connections.
      var known = new HashSet<>(identified.keySet());
      files.forEach(entry -> known.add(entry.pod().hostInterface()));
      ports = links.ports(network.bridge(), known);
      ports.remove(probePort);
      for (var port : List.copyOf(identified.keySet())) {
        if (!ports.containsKey(port)) {
          identified.remove(port);
          acknowledged.remove(port);
          Files.deleteIfExists(directory.resolve(port + OPEN));
        }
      }
    }
    for (var entry : files) {
      var port = entry.pod().hostInterface();
      var file = Objects.requireNonNull(entry.file());
      if (ports.containsKey(port)) {
        add(entry);
        if (file.toString().endsWith(OPEN)) {
          acknowledged.add(port);
        } else if (acknowledged.contains(port)) {
          acknowledge(port);
        }
      } else if (portsChanged) {
        Files.deleteIfExists(file);
      }
    }
    if (!unidentified().isEmpty()) {
      readResultCache(!overdue.isEmpty());
    }
    var remaining = unidentified();
    remaining.retainAll(overdue);
    if (!remaining.isEmpty()) {
      inspectNamespaces(network, remaining);
    }
    return new BridgePorts(
        identified.values().stream().map(IdentifiedBridgePort::pod).toList(),
        acknowledged,
        unidentified());
  }

  private Set<String> unidentified() {
    var unidentified = new HashSet<>(ports.keySet());
    unidentified.removeAll(identified.keySet());
    return unidentified;
  }

  /** Identifies a port. Its addresses are taken from any older port that still has them. */
  private void add(IdentifiedBridgePort entry) {
    var addresses =
        entry.pod().addresses().stream()
            .filter(address -> {
              var owner = leaseOwner(address);
              return owner.isEmpty() || owner.equals(entry.sandbox());
            })
            .toList();
    identified.replaceAll((_, other) ->
        Collections.disjoint(other.pod().addresses(), addresses)
            ? other
            : other.withAddresses(
                other.pod().addresses().stream()
                    .filter(address -> !addresses.contains(address))
                    .toList()));
    identified.put(entry.pod().hostInterface(), entry.withAddresses(addresses));
  }

  /** Returns the ID of the sandbox that leases an address, or an empty string. */
  private String leaseOwner(IpAddress address) {
    // The name of an IPv6 lease is abbreviated, unlike the text of an IpAddress.
    var text = address.toString();
    var names = address.isV6() ? "*:{%s,}".formatted(text.replaceFirst(".*:", "")) : text;
    try (var files = Files.newDirectoryStream(leases, names)) {
      for (var file : files) {
        if (PodSandboxes.address(file.getFileName().toString()).anyMatch(address::equals)) {
          return BoundedFileReader.head(file, MAX_FILE_BYTES).lines().findFirst().orElse("");
        }
      }
    } catch (IOException | DirectoryIteratorException none) {
      LOG.debug("failed to read the address leases", none);
    }
    return "";
  }

  /** Returns the attachment files that were not read before, those of open ports first. */
  private List<IdentifiedBridgePort> readFiles() throws IOException {
    var entries = new ArrayList<IdentifiedBridgePort>();
    if (!Files.isDirectory(directory)) {
      return entries;
    }
    var known = new HashSet<@Nullable Path>();
    identified.values().forEach(entry -> known.add(entry.file()));
    for (var suffix : List.of(OPEN, PENDING)) {
      try (var files = Files.newDirectoryStream(directory, "*" + suffix)) {
        for (var file : files) {
          if (known.contains(file) && suffix.equals(OPEN)) {
            continue;
          }
          var entry = parse(file);
          if (entry == null) {
            Files.deleteIfExists(file);
          } else if (!known.contains(file)
              || !identified.containsKey(entry.pod().hostInterface())) {
            entries.add(entry);
          }
        }
      }
    }
    return entries;
  }

  /** Parses an attachment file. Returns null if it is invalid or from a previous boot. */
  private static @Nullable IdentifiedBridgePort parse(Path file) throws IOException {
    var boot = bootId();
    try {
      var lines = BoundedFileReader.head(file, MAX_FILE_BYTES).split("\n", 4);
      if (lines.length < 4 || !lines[0].equals(boot)) {
        return null;
      }
      var arguments = new HashMap<String, String>();
      Stream.of(lines[2].split(";", -1))
          .map(pair -> pair.split("=", 2))
          .filter(pair -> pair.length == 2)
          .forEach(pair -> arguments.putIfAbsent(pair[0], pair[1]));
      var result = JSON.std.mapFrom(lines[3]);
      return result == null ? null : entry(lines[1], arguments, result, file);
    } catch (NoSuchFileException | JsonProcessingException invalid) {
      LOG.debug("failed to read {}", file, invalid);
      return null;
    }
  }

  private static String bootId() throws IOException {
    return Files.readAllLines(BOOT_ID).getFirst();
  }

  /**
   * Returns the entry for a CNI result, or null if it has no port. The bridge plugin lists the
   * bridge, the port and the pod's device, and later plugins may append devices.
   */
  private static @Nullable IdentifiedBridgePort entry(
      String sandbox, Map<String, String> arguments, Map<?, ?> result, @Nullable Path file) {
    var hostDevices =
        CniCachePodLister.objects(result.get("interfaces"))
            .takeWhile(device -> device.get("sandbox") == null)
            .map(device -> String.valueOf(device.get("name")))
            .toList();
    if (hostDevices.isEmpty()) {
      return null;
    }
    var device =
        CniCachePodLister.objects(result.get("interfaces"))
            .filter(each -> each.get("sandbox") != null)
            .findFirst()
            .orElse(Map.of());
    var pod =
        new PodBridgeAttachment(
            hostDevices.getLast(),
            arguments.getOrDefault("K8S_POD_NAMESPACE", ""),
            arguments.getOrDefault("K8S_POD_NAME", ""),
            arguments.getOrDefault("K8S_POD_UID", ""),
            CniCachePodLister.addresses(result),
            device.get("mac") instanceof String mac && MAC.matcher(mac).matches()
                ? Bytes.ofHex(mac.replace(":", ""))
                : Bytes.EMPTY);
    return new IdentifiedBridgePort(pod, sandbox, file, device);
  }

  /**
   * Identifies ports from the result cache. The cache is read twice after its directory changed,
   * because a runtime creates a file before it writes the content.
   */
  private void readResultCache(boolean always) throws IOException {
    long modified = results.lastModified();
    resultReads = modified != resultsModified ? 0 : Math.min(resultReads + 1, 2);
    resultsModified = modified;
    if (always || resultReads < 2) {
      for (var cached : results.running()) {
        var arguments = CniCachePodLister.arguments(cached.cached());
        var entry = entry(cached.id(), arguments, cached.result(), null);
        if (entry != null && unidentified().contains(entry.pod().hostInterface())) {
          add(entry);
        }
      }
    }
  }

  /**
   * Identifies ports by the addresses in their network namespaces. A pod with CAP_NET_ADMIN
   * controls those addresses, so a port is identified only if its addresses in the pod CIDRs belong
   * to one sandbox, and no other port has or claims any of them.
   */
  private void inspectNamespaces(CniConflist network, Set<String> overdue) {
    var claims = new TreeMap<String, List<IpAddress>>();
    ports.forEach((port, namespace) -> {
      if (!identified.containsKey(port) && namespace != BridgePortClient.NO_NAMESPACE) {
        claims.put(port, addressesIn(namespace, network));
      }
    });
    var used = new ArrayList<IpAddress>();
    claims.values().forEach(used::addAll);
    identified.values().forEach(entry -> used.addAll(entry.pod().addresses()));
    claims.forEach((port, addresses) -> {
      var owners = addresses.stream().map(this::leaseOwner).collect(Collectors.toSet());
      if (overdue.contains(port)
          && owners.size() == 1
          && addresses.stream().allMatch(each -> Collections.frequency(used, each) == 1)) {
        var pod = new PodBridgeAttachment(port, "", "", "", addresses, Bytes.EMPTY);
        add(new IdentifiedBridgePort(pod, owners.iterator().next(), null, Map.of()));
      }
    });
  }

  private List<IpAddress> addressesIn(int namespace, CniConflist network) {
    try {
      return links.addresses(namespace).stream()
          .filter(address -> isAssignable(address, network))
          .distinct()
          .toList();
    } catch (IOException deleted) {
      LOG.debug("failed to inspect the namespace {}", namespace, deleted);
      return List.of();
    }
  }

  private static boolean isAssignable(IpAddress address, CniConflist network) {
    return network.podCidrs().stream()
        .anyMatch(cidr ->
            cidr.contains(address)
                && !address.equals(cidr.gateway())
                && !address.equals(cidr.probeAddress()));
  }

  @Override
  public void acknowledge(String hostInterface) throws IOException {
    var entry = identified.get(hostInterface);
    if (entry == null) {
      return;
    }
    var pod = entry.pod();
    var result =
        Map.of(
            "interfaces",
            Stream.of(Map.of("name", hostInterface), entry.device())
                .filter(device -> !device.isEmpty())
                .toList(),
            "ips",
            pod.addresses().stream()
                .map(address -> Map.of("address", address.toString()))
                .toList());
    var arguments =
        "K8S_POD_NAMESPACE=%s;K8S_POD_NAME=%s;K8S_POD_UID=%s"
            .formatted(pod.namespace(), pod.name(), pod.uid());
    var file = directory.resolve(hostInterface + OPEN);
    var tempFile = Files.createDirectories(directory).resolve(".agent");
    Files.write(tempFile, List.of(bootId(), entry.sandbox(), arguments, JSON.std.asString(result)));
    Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
    if (entry.file() != null && !entry.file().equals(file)) {
      Files.deleteIfExists(entry.file());
    }
    identified.put(
        hostInterface, new IdentifiedBridgePort(pod, entry.sandbox(), file, entry.device()));
    acknowledged.add(hostInterface);
  }

  @Override
  public void announce(String hostInterface) {
    var entry = identified.get(hostInterface);
    var device = entry == null ? Map.of() : entry.device();
    if (device.get("sandbox") instanceof String path
        && device.get("name") instanceof String name
        && device.get("mac") instanceof String mac) {
      Thread.ofVirtual().name("announce").start(() -> announce(path, name, mac));
    }
  }

  private void announce(String namespace, String device, String mac) {
    // Runtimes report paths in /var/run, which is not a link to /run in the agent's container.
    var path = namespace.replaceFirst("^/var/run/", "/run/");
    try {
      host.run("", "nsenter", "--net=" + path, "sh", "-c", ANNOUNCE, device, mac);
    } catch (IOException deleted) {
      LOG.debug("failed to announce the pod in {}", namespace, deleted);
    }
  }

  @Override
  public void setEnforcing(boolean enforcing) throws IOException {
    var marker = directory.resolve(MARKER);
    if (!enforcing) {
      Files.deleteIfExists(marker);
    } else {
      Files.createDirectories(directory);
      Files.writeString(marker, bootId() + " " + ProcessHandle.current().pid() + "\n");
    }
  }

  @Override
  public void close() {
    links.netlink().close();
  }
}
