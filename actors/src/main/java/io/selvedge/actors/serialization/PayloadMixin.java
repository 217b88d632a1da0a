// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.StdDeserializer;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.ServiceSpec;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * How the payload of a named record is written: the name of its field says which it is, as {@code
 * "community": {...}}. Names are only ever added; {@link WantedMixin} lists them for reading.
 */
final class PayloadMixin {
    static final String COMMUNITY = "community";
    static final String SERVICE = "spec";

    private static final Map<String, Class<? extends Payload>> TYPES =
            Map.of(COMMUNITY, Community.class, SERVICE, ServiceSpec.class);

    private PayloadMixin() {}

    /** Reads the payload that the name of the field stands for. */
    static final class Reader extends StdDeserializer<Payload> {
        Reader() {
            super(Payload.class);
        }

        @Override
        public Payload deserialize(JsonParser parser, DeserializationContext context)
                throws IOException {
            var name = parser.currentName();
            var type = name == null ? null : TYPES.get(name);
            return type == null
                    ? context.reportInputMismatch(this, "no payload is called %s", name)
                    : context.readValue(parser, type);
        }
    }

    /** Has each property that may be any payload written under the name of the one it is. */
    static final class Modifier extends BeanSerializerModifier {
        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config,
                BeanDescription description,
                List<BeanPropertyWriter> properties) {
            properties.replaceAll(property ->
                    property.getType().hasRawClass(Payload.class)
                            ? new Writer(property)
                            : property);
            return properties;
        }
    }

    private static final class Writer extends BeanPropertyWriter {
        Writer(BeanPropertyWriter base) {
            super(base);
        }

        @Override
        public void serializeAsField(Object bean, JsonGenerator json, SerializerProvider provider)
                throws Exception {
            var payload = get(bean);
            json.writeFieldName(name(payload));
            provider.defaultSerializeValue(payload, json);
        }

        private static String name(Object payload) {
            return TYPES.entrySet().stream()
                    .filter(each -> each.getValue().isInstance(payload))
                    .map(Map.Entry::getKey)
                    .findFirst()
                    .orElseThrow(
                            () -> new IllegalArgumentException("no name for journals: " + payload));
        }
    }
}
