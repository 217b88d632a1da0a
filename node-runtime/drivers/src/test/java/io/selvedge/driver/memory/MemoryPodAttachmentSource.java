// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.memory;

import io.selvedge.driver.BridgePortPodResolver;
import io.selvedge.plan.CniConflist;
import io.selvedge.plan.policy.PodBridgeAttachment;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** An in-memory {@link BridgePortPodResolver}. Not thread-safe. */
public final class MemoryPodAttachmentSource implements BridgePortPodResolver {
  private final SortedMap<String, PodBridgeAttachment> attachments = new TreeMap<>();
  private final Set<String> unidentified = new TreeSet<>();
  private final Set<String> acknowledged = new TreeSet<>();
  private final List<String> announced = new ArrayList<>();
  private boolean enforcing;

  public void attach(PodBridgeAttachment pod) {
    unidentified.remove(pod.hostInterface());
    attachments.put(pod.hostInterface(), pod);
  }

  public void addUnidentified(String hostInterface) {
    unidentified.add(hostInterface);
  }

  public Set<String> acknowledged() {
    return Set.copyOf(acknowledged);
  }

  public List<String> announced() {
    return List.copyOf(announced);
  }

  public boolean isEnforcing() {
    return enforcing;
  }

  @Override
  public BridgePorts read(CniConflist network, boolean portsChanged, Set<String> overdue) {
    return new BridgePorts(List.copyOf(attachments.values()), acknowledged, unidentified);
  }

  @Override
  public void acknowledge(String hostInterface) {
    acknowledged.add(hostInterface);
  }

  @Override
  public void announce(String hostInterface) {
    announced.add(hostInterface);
  }

  @Override
  public void setEnforcing(boolean value) {
    enforcing = value;
  }
}
