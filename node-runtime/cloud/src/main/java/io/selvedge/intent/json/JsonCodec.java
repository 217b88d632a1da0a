// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.jr.ob.JSON;
import java.io.IOException;
import java.util.Map;

/** Converts between JSON text and nested maps, lists and scalar values, in memory. */
public final class JsonCodec {
  /** Reads back every string that it has written, whatever a user has put into a manifest. */
  private static final JSON CODEC =
      JSON.builder(
              JsonFactory.builder()
                  .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                  .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNameLength(Integer.MAX_VALUE).build())
                  .build())
          .build();

  private JsonCodec() {}

  /** Returns one line of ASCII text. */
  public static String write(Object value) {
    try {
      return CODEC.asString(value);
    } catch (IOException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /** Parses an object, and throws {@link IllegalArgumentException} for any other text. */
  public static Map<String, Object> read(String text) {
    try {
      return CODEC.mapFrom(text);
    } catch (IOException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
