// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.HostConfigDriver;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.plan.HostNetworkResource;
import io.selvedge.plan.HostResourceDiff;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.plan.PacketFilterResource;
import io.selvedge.plan.PlannedHostResource;
import io.selvedge.plan.UnreadableHostResource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reconciles the nftables file that the host loads at boot, before any network or pod is up. */
public final class BootFirewallDriver implements HostConfigDriver<BootPacketFilter> {
  /** The name of the boot filter file in the node's data directory. */
  public static final String FILE = "boot.nft";

  /**
   * The maximum number of bytes to read from the boot filter file. A generated script is always
   * smaller.
   */
  private static final int MAX_FILE_BYTES = 16 << 20;

  private final Path file;
  private List<PlannedHostResource<PacketFilterResource>> inputs = List.of();
  private SortedMap<String, PlannedHostResource<BootPacketFilter>> desired = new TreeMap<>();

  public BootFirewallDriver(Path dataDir) {
    this.file = dataDir.resolve(FILE);
  }

  /**
   * Returns {@link BootPacketFilter#of(NodeNetworkPlan)}. The script is rendered again only if its
   * inputs have changed, which they do not when peers come and go.
   */
  public SortedMap<String, PlannedHostResource<BootPacketFilter>> desired(NodeNetworkPlan plan) {
    var latest = BootPacketFilter.inputs(plan);
    if (!latest.equals(inputs)) {
      desired = BootPacketFilter.of(latest);
      inputs = latest;
    }
    return desired;
  }

  @Override
  public String name() {
    return "nft";
  }

  @Override
  public List<HostNetworkResource> observe() throws IOException {
    var installed = new ArrayList<HostNetworkResource>();
    if (Files.exists(file)) {
      var found = new BootPacketFilter(BoundedFileReader.head(file, MAX_FILE_BYTES));
      var planned = desired.firstEntry();
      boolean known = planned != null && planned.getValue().resource().equals(found);
      installed.add(known ? new UnreadableHostResource(planned.getKey()) : found);
    }
    return installed;
  }

  @Override
  public void apply(HostResourceDiff<BootPacketFilter> diff) throws IOException {
    if (!diff.add().isEmpty()) {
      AtomicFile.write(file, diff.add().getFirst().resource().script());
    } else if (!diff.remove().isEmpty()) {
      AtomicFile.delete(file);
    }
  }
}
