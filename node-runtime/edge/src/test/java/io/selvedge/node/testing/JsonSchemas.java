// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.testing;

import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.util.List;

/** Validates JSON documents against the schemas that ship with Selvedge. */
public final class JsonSchemas {
  private JsonSchemas() {}

  /** Returns the document's schema violations, or an empty list if the document is valid. */
  public static List<String> violations(String schema, String document) {
    var stream = JsonSchemas.class.getResourceAsStream("/io/selvedge/schema/" + schema);
    if (stream == null) {
      throw new AssertionError("schema not found: " + schema);
    }
    return SchemaRegistry.withDefaultDialect(
            SpecificationVersion.DRAFT_2020_12,
            registry ->
                registry.schemaIdResolvers(resolvers ->
                    resolvers.mapPrefix(
                        "https://selvedge.io/schema/", "classpath:io/selvedge/schema/")))
        .getSchema(stream)
        .validate(document, InputFormat.JSON)
        .stream()
        .map(Object::toString)
        .toList();
  }
}
