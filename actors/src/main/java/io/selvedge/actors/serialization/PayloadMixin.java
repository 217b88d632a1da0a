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
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterMembership;
import io.selvedge.model.ClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.Payload.Community;
import io.selvedge.model.ServiceSpec;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Serializes the payload of a Community or service under a field name that identifies its type,
 * such as {@code "community": {...}}. Field names may be added but never changed. {@link
 * PayloadAliasMixin} lists them for deserialization.
 */
final class PayloadMixin {
    static final String COMMUNITY = "community";
    static final String SERVICE = "spec";

    static final String ADMISSION = "admission";
    static final String MEMBERSHIP = "membership";
    static final String PROFILE = "profile";

    private static final Map<String, Class<? extends Payload>> TYPES =
            Map.of(
                    COMMUNITY,
                    Community.class,
                    SERVICE,
                    ServiceSpec.class,
                    ADMISSION,
                    ClusterAdmission.class,
                    MEMBERSHIP,
                    ClusterMembership.class,
                    PROFILE,
                    ClusterProfile.class);

    private PayloadMixin() {}

    /** Deserializes a payload as the type that its field name identifies. */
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
                    ? context.reportInputMismatch(this, "unknown payload field name %s", name)
                    : context.readValue(parser, type);
        }
    }

    /**
     * Configures Jackson to write each payload property under the field name of its actual type.
     */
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
                    .orElseThrow(() ->
                            new IllegalArgumentException(
                                    "no journal field name is defined for payload " + payload));
        }
    }
}
