// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.disk.AtomicFile;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.model.IpAddress;
import io.selvedge.node.status.NodeStatusRegistry;
import io.selvedge.plan.ConnectorChoice.Address;
import io.selvedge.plan.ConnectorEndpoint;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Uses the host's resolver, and two files in the node's data directory. */
public final class HostConnectorDiscovery implements ConnectorDiscovery {
  /** The file with an administrator's suggestions: a host and a port, or 0, in each line. */
  public static final String SUGGESTIONS = "connector-suggestions";

  private static final int MAX_FILE_BYTES = 65_536;

  /** Limits the endpoints with which a forged DNS answer can occupy the node. */
  private static final int MAX_ADDRESSES_PER_HOST = 3;

  private final FailureReporter failure =
      new FailureReporter("connector-endpoints", "check the node's data directory");
  private final Path file;
  private final Set<Transport> transports;
  private final NodeStatusRegistry status;
  private final Set<String> pending = ConcurrentHashMap.newKeySet();
  private final Map<String, List<IpAddress>> lastAnswers = new ConcurrentHashMap<>();

  public HostConnectorDiscovery(
      Path dataDir, Set<Transport> transports, NodeStatusRegistry status) {
    this.file = dataDir.resolve("connector-endpoints");
    this.transports = transports;
    this.status = status;
  }

  @Override
  public Set<Transport> transports() {
    return transports;
  }

  @Override
  public Map<String, List<ConnectorEndpoint>> load() {
    var all = new TreeMap<String, List<ConnectorEndpoint>>();
    read(
        file,
        (name, rest) ->
            all.computeIfAbsent(name, _ -> new ArrayList<>()).add(ConnectorEndpoint.parse(rest)));
    return all;
  }

  @Override
  public void save(Map<String, List<ConnectorEndpoint>> endpoints) {
    var text = new StringBuilder();
    endpoints.forEach((name, all) -> all.forEach(each -> text.append(name + " " + each + "\n")));
    try {
      AtomicFile.write(file, text.toString());
      failure.clear();
    } catch (IOException failed) {
      failure.occurred("failed to write " + file, failed);
    }
  }

  @Override
  public void lookUp(String connector, List<String> hosts, Consumer<List<Address>> found) {
    if (pending.add(connector)) {
      // The resolver blocks the carrier of a virtual thread, of which an edge has few.
      Thread.ofPlatform()
          .daemon()
          .name("connector-lookup")
          .start(() -> {
            var addresses = new ArrayList<Address>();
            BiConsumer<String, String> add =
                (host, port) ->
                    resolve(host)
                        .forEach(each -> addresses.add(new Address(each, Integer.parseInt(port))));
            read(file.resolveSibling(SUGGESTIONS), add);
            hosts.forEach(host -> add.accept(host, "0"));
            pending.remove(connector);
            found.accept(addresses);
          });
    }
  }

  private List<IpAddress> resolve(String host) {
    try {
      var answers = Stream.of(InetAddress.getAllByName(host)).map(IpAddress::of).sorted().toList();
      lastAnswers.put(
          host,
          Stream.of(false, true)
              .flatMap(v6 ->
                  answers.stream().filter(each -> each.isV6() == v6).limit(MAX_ADDRESSES_PER_HOST))
              .toList());
    } catch (UnknownHostException _) {
      // The previous answer may still be right.
    }
    return lastAnswers.getOrDefault(host, List.of());
  }

  /** Passes the first word and the rest of each line of an optional file to a consumer. */
  private void read(Path path, BiConsumer<String, String> line) {
    try {
      var text = Files.exists(path) ? BoundedFileReader.text(path, MAX_FILE_BYTES) : "";
      text.lines()
          .map(each -> each.split(" ", 2))
          .forEach(each -> line.accept(each[0], each[each.length - 1]));
    } catch (IOException | IllegalArgumentException failed) {
      failure.occurred("failed to read " + path, failed);
    }
  }

  @Override
  public void publish(Map<String, Map<ConnectorEndpoint, String>> failures) {
    status.connectorFailures().set(failures);
  }
}
