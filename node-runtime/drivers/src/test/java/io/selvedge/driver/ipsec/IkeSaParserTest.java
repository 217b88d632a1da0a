// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IkeSaParserTest {
  private static final String CHILD = "net-0123456789abcdef";

  @Test
  void parsesEstablishedIkeSa() {
    var sa =
        ViciMessage.builder()
            .put("uniqueid", "7")
            .put("state", "ESTABLISHED")
            .put("local-host", "10.9.0.1")
            .put("remote-host", "10.9.0.2")
            .put("remote-port", "4500")
            .put("remote-id", "0123456789abcdef")
            .put("initiator", "yes")
            .put("established", "12")
            .section("child-sas", children(CHILD, "INSTALLED", "10.50.1.0/24"))
            .build();

    assertThat(read(sa))
        .isEqualTo(
            new IkeSa(
                7,
                "cloud1-00",
                "cloud1",
                IkeSa.State.ESTABLISHED,
                true,
                IpAddress.parse("10.9.0.1"),
                IpAddress.parse("10.9.0.2"),
                4500,
                Duration.ofSeconds(12),
                false,
                List.of(
                    new IkeSa.ChildSa(
                        3,
                        cidrs("10.50.1.0/24"),
                        cidrs("10.50.2.0/24"),
                        "59441e4c",
                        "e39f01d9",
                        4,
                        5))));
  }

  @Test
  void parsesIkeSaBeforePeerResponds() {
    var sa =
        ViciMessage.builder()
            .put("uniqueid", "8")
            .put("state", "CONNECTING")
            .put("local-host", "%any")
            .put("remote-host", "10.9.0.2")
            .put("remote-id", "%any")
            .build();

    assertThat(read(sa))
        .returns(IkeSa.State.CONNECTING, IkeSa::state)
        .returns(IpAddress.parse("0.0.0.0"), IkeSa::localAddress)
        .returns(false, IkeSa::initiator)
        .returns(List.of(), IkeSa::children);
  }

  @ParameterizedTest
  @CsvSource({
    "CREATED,CONNECTING", "PASSIVE,CONNECTING", "REKEYING,ESTABLISHED",
    "REKEYED,ENDING", "DELETING,ENDING", "DESTROYING,ENDING"
  })
  void mapsDaemonStates(String daemonState, IkeSa.State state) {
    assertThat(read(ViciMessage.builder().put("state", daemonState).build()).state())
        .isEqualTo(state);
  }

  @ParameterizedTest
  @CsvSource({"INSTALLED,1", "REKEYING,1", "REKEYED,0", "DELETING,0"})
  void includesOnlyInstalledOrRekeyingChildSas(String state, int count) {
    var children = children(CHILD, state, "10.50.1.0/24");
    var sa = ViciMessage.builder().section("child-sas", children).build();

    assertThat(read(sa).children()).hasSize(count);
  }

  /** Managed CHILD_SAs never have traffic selectors with ports or address ranges. */
  @ParameterizedTest
  @CsvSource({"10.50.1.1/32,10.50.1.1/32", "10.50.1.0/24[udp],"})
  void parsesNegotiatedSelectorsAndSkipsUnsupportedForms(
      String selector, @Nullable String expected) {
    var children = children(CHILD, "INSTALLED", selector);
    var sa = ViciMessage.builder().section("child-sas", children).build();

    assertThat(read(sa).children())
        .singleElement()
        .returns(expected == null ? cidrs() : cidrs(expected), IkeSa.ChildSa::local);
  }

  private static SortedSet<Cidr> cidrs(String... texts) {
    return Stream.of(texts).map(Cidr::parse).collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void includesForeignChildSas() {
    var sa =
        ViciMessage.builder()
            .section("child-sas", children("office", "INSTALLED", "10.0.0.0/8"))
            .build();

    assertThat(read(sa).children()).hasSize(1);
  }

  private static IkeSa read(ViciMessage sa) {
    return IkeSaParser.read(ViciMessage.builder().section("cloud1-00", sa).build()).getFirst();
  }

  private static ViciMessage children(String name, String state, String local) {
    var child =
        ViciMessage.builder()
            .put("name", name)
            .put("uniqueid", "3")
            .put("state", state)
            .put("spi-in", "59441e4c")
            .put("spi-out", "e39f01d9")
            .put("packets-in", "4")
            .put("packets-out", "5")
            .list("local-ts", List.of(local))
            .list("remote-ts", List.of("10.50.2.0/24"))
            .build();
    return ViciMessage.builder().section(name + "-3", child).build();
  }
}
