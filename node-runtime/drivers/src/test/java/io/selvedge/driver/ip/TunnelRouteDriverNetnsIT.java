// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.driver.HostConfigDriver;
import io.selvedge.driver.HostConfigDriverContract;
import io.selvedge.driver.testing.NetworkNamespace;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.KernelIpResource.Route;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the driver contract for the routes of healthy paths against a real kernel. */
@Tag("kernel")
class TunnelRouteDriverNetnsIT extends HostConfigDriverContract<KernelIpResource> {
  private NetworkNamespace node = NetworkNamespace.create("machine-paths");

  @BeforeEach
  void makeDevices() {
    node.exec("ip link add ipsec1 type bridge");
    node.exec("ip link set ipsec1 up");
    node.exec("ip address add 10.244.1.1/32 dev ipsec1");
    node.exec("ip address add 100.71.0.11/32 dev ipsec1");
  }

  @AfterEach
  void removeNode() {
    node.close();
  }

  @Override
  protected HostConfigDriver<KernelIpResource> openDriver() {
    return new TunnelRouteDriver(node.commands());
  }

  @Override
  protected List<KernelIpResource> firstPlan() {
    return List.of(
        path("10.244.2.0/24", "10.244.1.1"),
        path("100.71.0.12/32", "100.71.0.11"),
        path("10.244.5.0/24", "10.244.1.1").withMtu(1280),
        Route.probe(IpAddress.parse("100.71.0.12"), "ipsec1", IpAddress.parse("100.71.0.11")));
  }

  @Override
  protected List<KernelIpResource> secondPlan() {
    return List.of(
        path("10.244.3.0/24", "10.244.1.1"),
        path("10.244.5.0/24", "10.244.1.1"),
        path("100.71.0.12/32", "10.244.1.1"));
  }

  @Override
  protected void drift(KernelIpResource resource) {
    var route = (Route) resource;
    node.exec("ip route del %s table %d".formatted(route.to(), route.table()));
  }

  @Test
  void keepsForeignRoutes() throws IOException {
    node.exec("ip route add 10.9.0.0/16 dev ipsec1 table 219");
    reconcile(firstPlan());
    reconcile(List.of());
    assertThat(node.exec("ip route show table 219")).contains("10.9.0.0/16");
  }

  private static Route path(String to, String source) {
    return Route.path(Cidr.parse(to), "ipsec1", IpAddress.parse(source));
  }
}
