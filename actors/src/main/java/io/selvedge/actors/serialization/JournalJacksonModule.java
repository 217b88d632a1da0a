// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.FromStringDeserializer;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.TunnelCommand;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityQuery;
import io.selvedge.actors.entity.EntityQueryResult;
import io.selvedge.actors.entity.PublishedRecords;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.fabric.FabricEvent;
import io.selvedge.actors.fabric.FabricInventorySnapshot;
import io.selvedge.actors.fabric.KeyOwnerIndex;
import io.selvedge.actors.node.NodeEvent;
import io.selvedge.actors.policy.PolicyCommand;
import io.selvedge.actors.policy.PolicyDigests;
import io.selvedge.actors.policy.PolicyEntityEvent;
import io.selvedge.actors.resource.ResourceCommand;
import io.selvedge.actors.resource.ResourceEvent;
import io.selvedge.actors.site.SiteCommand;
import io.selvedge.actors.site.SiteEvent;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.report.ReportAck;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Function;

/**
 * The Jackson module for the authority's journal. Addresses, CIDRs, subjects, versions and keys are
 * written in their usual text forms. A signed record is written as its bytes, plus a human-readable
 * description. {@code entities.conf} registers this module in {@code
 * akka.serialization.jackson.jackson-modules}.
 */
public final class JournalJacksonModule extends SimpleModule {
  /** The types whose JSON names their class. No other class can be selected by such a name. */
  private static final List<Class<?>> POLYMORPHIC_TYPES =
      List.of(
          FabricCommand.class,
          FabricEvent.class,
          NodeCommand.class,
          NodeEvent.class,
          TunnelCommand.class,
          TunnelEvent.class,
          SiteCommand.class,
          SiteEvent.class,
          ResourceCommand.class,
          ResourceEvent.class,
          PolicyCommand.class,
          PolicyEntityEvent.class,
          PublishedRecords.class,
          PublishedRecords.PageQuery.class,
          FabricInventorySnapshot.class,
          FabricInventorySnapshot.PageQuery.class,
          KeyOwnerIndex.class,
          KeyOwnerIndex.OwnerQuery.class,
          PolicyDigests.class,
          PolicyDigests.PageQuery.class,
          Payload.class,
          Report.class,
          ReportAck.class);

  /** A mix-in that writes the name of the class. */
  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  private interface TypeNameMixin {}

  /** A mix-in that omits the empty attributes of a pod, because pods appear in many events. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  interface PodAttributesMixin {
    @JsonSetter(nulls = Nulls.AS_EMPTY)
    String zone();

    @JsonSetter(nulls = Nulls.AS_EMPTY)
    String hostname();

    @JsonSetter(nulls = Nulls.AS_EMPTY)
    List<String> forNodes();

    @JsonSetter(nulls = Nulls.AS_EMPTY)
    List<String> forZones();

    @JsonSetter(nulls = Nulls.AS_EMPTY)
    SortedMap<String, Integer> targets();

    @JsonSetter(nulls = Nulls.AS_EMPTY)
    SortedSet<ServiceSpec.EndpointFlag> flags();
  }

  public JournalJacksonModule() {
    super("selvedge-journal");
    text(Bytes.class, Bytes::ofHex);
    text(Cidr.class, Cidr::parse);
    text(IpAddress.class, IpAddress::parse);
    text(RecordPublicKey.class, RecordPublicKey::ofHex);
    text(IkeKey.class, IkeKey::ofHex);
    text(ReplicationScope.class, ReplicationScope::parse);
    text(RecordSubjectId.class, RecordSubjectId::parse);
    text(RecordVersion.class, JournalJacksonModule::version);
    text(NodeRole.class, name -> NodeRole.valueOf(name.toUpperCase(Locale.ROOT)));
    text(ReportId.class, ReportId::parse);
    text(HybridTimestamp.class, HybridTimestamp::parse);
    addSerializer(new RecordSerializer());
    addDeserializer(SignedRecord.class, new RecordDeserializer());
  }

  /**
   * Returns the Akka configuration that an actor system needs to serialize the events and states of
   * entities.
   */
  public static Config settings() {
    return ConfigFactory.parseResources("entities.conf")
        .resolveWith(ConfigFactory.defaultReference());
  }

  @Override
  public void setupModule(SetupContext context) {
    super.setupModule(context);
    context.addDeserializers(new SortedMapDeserializers());
    context.setMixInAnnotations(ServiceSpec.PodAttributes.class, PodAttributesMixin.class);
    for (var type : List.of(EntityCommand.class, EntityQuery.class, EntityQueryResult.class)) {
      context.setMixInAnnotations(type, TypeNameMixin.class);
    }
    for (var type : POLYMORPHIC_TYPES) {
      context.setMixInAnnotations(type, TypeNameMixin.class);
      registerTypeNames(context, type);
    }
  }

  /**
   * Registers a class, or all classes of a sealed type, under names such as {@code
   * Report.LostReportsPlaceholder}.
   */
  private static void registerTypeNames(SetupContext context, Class<?> type) {
    if (type.isSealed()) {
      for (var subtype : type.getPermittedSubclasses()) {
        registerTypeNames(context, subtype);
      }
    } else {
      context.registerSubtypes(
          new NamedType(
              type, type.getCanonicalName().substring(type.getPackageName().length() + 1)));
    }
  }

  private <T> void text(Class<T> type, Function<String, T> parse) {
    addSerializer(type, ToStringSerializer.instance);
    addKeySerializer(type, new MapKeySerializer());
    addDeserializer(type, new TextDeserializer<>(type, parse));
    addKeyDeserializer(
        type,
        new KeyDeserializer() {
          @Override
          public Object deserializeKey(String key, DeserializationContext context) {
            return parse.apply(key);
          }
        });
  }

  private static RecordVersion version(String text) {
    int dot = text.indexOf('.');
    return new RecordVersion(
        Long.parseLong(text.substring(0, dot)), Long.parseLong(text.substring(dot + 1)));
  }

  private static final class MapKeySerializer extends StdSerializer<Object> {
    MapKeySerializer() {
      super(Object.class);
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      json.writeFieldName(value.toString());
    }
  }

  private static final class TextDeserializer<T> extends FromStringDeserializer<T> {
    private final transient Function<String, T> parse;

    TextDeserializer(Class<T> type, Function<String, T> parse) {
      super(type);
      this.parse = parse;
    }

    @Override
    protected T _deserialize(String text, DeserializationContext context) {
      return parse.apply(text);
    }

    /** Jackson would read empty bytes as null. */
    @Override
    protected Object _deserializeFromEmptyString(DeserializationContext context) {
      return parse.apply("");
    }
  }
}
