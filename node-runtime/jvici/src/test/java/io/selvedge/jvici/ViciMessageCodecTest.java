// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ViciMessageCodecTest {

  @Test
  void encodesExampleFromViciDocumentation() {
    var message =
        ViciMessage.builder()
            .put("key1", "value1")
            .section(
                "section1",
                ViciMessage.builder()
                    .section("sub", ViciMessage.builder().put("key2", "value2").build())
                    .list("list1", List.of("item1", "item2"))
                    .build())
            .build();

    var out = new ByteArrayOutputStream();
    ViciMessageCodec.encode(message, out);

    assertThat(HexFormat.of().formatHex(out.toByteArray()))
        .isEqualTo(
            "03046b6579310006"
                + hex("value1")
                + "0108"
                + hex("section1")
                + "0103"
                + hex("sub")
                + "0304"
                + hex("key2")
                + "0006"
                + hex("value2")
                + "02"
                + "0405"
                + hex("list1")
                + "050005"
                + hex("item1")
                + "050005"
                + hex("item2")
                + "06"
                + "02");
  }

  @ParameterizedTest
  @CsvSource({
    "02, section end without a section start",
    "010161, unterminated section",
    "0301610005, missing 5-byte value",
    "03, missing name",
    "040161, unterminated list",
    "04016101016102, a section within a list",
    "04016104016206, a list within a list",
    "05000161, an item outside a list",
    "06, list end without a list start",
    "07, unknown element type",
    "00, unknown element type",
    "ff, unknown element type",
  })
  void rejectsMalformedMessage(String hex, String description) {
    byte[] bytes = HexFormat.of().parseHex(hex);

    assertThatThrownBy(() -> ViciMessageCodec.decode(ByteBuffer.wrap(bytes)))
        .as(description)
        .isInstanceOf(ProtocolException.class);
  }

  @Test
  void rejectsExcessiveNesting() {
    byte[] bytes = HexFormat.of().parseHex("010161".repeat(100_000));

    assertThatThrownBy(() -> ViciMessageCodec.decode(ByteBuffer.wrap(bytes)))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("nested");
  }

  @ParameterizedTest
  @CsvSource({"'',empty", "08,type 8 is unknown", "ff,type -1 is unknown", "0705,missing name"})
  void rejectsPacketWithInvalidHeader(String hex, String description) {
    assertThatThrownBy(() -> ViciPacket.decode(HexFormat.of().parseHex(hex)))
        .as(description)
        .isInstanceOf(ProtocolException.class);
  }

  @Test
  void rejectsOversizedNameOrValue() {
    var longName = ViciMessage.builder().put("x".repeat(256), "v").build();
    var longValue = ViciMessage.builder().put("x", new byte[0x10000]).build();

    for (var message : List.of(longName, longValue)) {
      assertThatThrownBy(() -> ViciMessageCodec.encode(message, new ByteArrayOutputStream()))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void returnsEmptyValuesForMissingKeys() {
    assertThat(ViciMessage.EMPTY.text("a")).isNull();
    assertThat(ViciMessage.EMPTY.bytes("a")).isNull();
    assertThat(ViciMessage.EMPTY.number("a")).isZero();
    assertThat(ViciMessage.EMPTY.texts("a")).isEmpty();
    assertThat(ViciMessage.EMPTY.section("a").isEmpty()).isTrue();
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
  }
}
