// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import com.google.protobuf.CodedOutputStream;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.RunningPod;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists pods from a container runtime through the Container Runtime Interface (CRI, {@code
 * runtime.v1}). Not thread-safe.
 */
final class CriPodLister {
  private static final String SERVICE = "/runtime.v1.RuntimeService/";

  /** An encoded ListContainers request that selects only running containers. */
  private static final byte[] RUNNING_CONTAINERS_REQUEST = {0x0a, 4, 0x12, 2, 0x08, 1};

  private final UnixGrpcClient grpc;

  /** A cache of addresses by sandbox ID. The addresses of a sandbox never change. */
  private final Map<String, List<IpAddress>> addresses = new HashMap<>();

  CriPodLister(Path socket) {
    this.grpc = new UnixGrpcClient(socket);
  }

  Path socket() {
    return grpc.socket();
  }

  ProtobufFieldReader call(String method, byte[] request) throws IOException {
    return grpc.call(SERVICE + method, request);
  }

  /** Returns the IDs of all sandboxes, including stopped ones. */
  List<String> sandboxIds() throws IOException {
    return call("ListPodSandbox", new byte[0]).messages(1).stream()
        .map(each -> each.text(1))
        .toList();
  }

  PodSandboxes read() throws IOException {
    var sandboxes = call("ListPodSandbox", new byte[0]).messages(1);
    var withRunningContainers =
        call("ListContainers", RUNNING_CONTAINERS_REQUEST).messages(1).stream()
            .map(container -> container.text(2))
            .collect(Collectors.toSet());
    var known = new HashSet<String>();
    var running = new ArrayList<RunningPod>();
    for (var sandbox : sandboxes) {
      var id = sandbox.text(1);
      known.add(id);
      if (sandbox.number(3) == 0) { // SANDBOX_READY
        var metadata = sandbox.message(2);
        running.add(
            new RunningPod(
                metadata.text(3),
                metadata.text(1),
                addresses(id),
                sandbox.stringMap(5),
                withRunningContainers.contains(id)
                    ? RunningPod.Readiness.UNKNOWN
                    : RunningPod.Readiness.UNREADY));
      }
    }
    addresses.keySet().retainAll(known);
    return new PodSandboxes(known, running);
  }

  private List<IpAddress> addresses(String id) throws IOException {
    var known = addresses.get(id);
    if (known == null) {
      var request = new ByteArrayOutputStream();
      var out = CodedOutputStream.newInstance(request);
      out.writeString(1, id);
      out.flush();
      var network = call("PodSandboxStatus", request.toByteArray()).message(1).message(5);
      known =
          Stream.concat(Stream.of(network), network.messages(2).stream())
              .flatMap(ip -> PodSandboxes.address(ip.text(1)))
              .toList();
      if (!known.isEmpty()) { // Do not cache an empty result, because the sandbox may still
        // be getting its addresses.
        addresses.put(id, known);
      }
    }
    return known;
  }
}
