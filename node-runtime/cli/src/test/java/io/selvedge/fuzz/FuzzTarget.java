// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.fuzz;

import io.selvedge.actors.backup.BackupReader;
import io.selvedge.api.AuthorityApiHandler;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.dns.message.DnsQuery;
import io.selvedge.dns.message.DnsResponse;
import io.selvedge.dns.message.DnsResponseWriter;
import io.selvedge.dns.message.DomainName;
import io.selvedge.dns.message.EncodedDnsAnswer;
import io.selvedge.dns.message.Rcode;
import io.selvedge.dns.message.ResourceRecord;
import io.selvedge.dns.zone.DnsZoneSettings;
import io.selvedge.dns.zone.LocalDnsZones;
import io.selvedge.driver.pods.CriParsers;
import io.selvedge.explain.ConnectivityExplainer;
import io.selvedge.explain.ConnectivityExplainerInputs;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.join.JoinRequest;
import io.selvedge.join.NodeInvitation;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordVersion;
import io.selvedge.node.diagnostics.AnswerParsers;
import io.selvedge.node.paths.PathParsers;
import io.selvedge.node.renewal.RenewalParsers;
import io.selvedge.node.testing.SmallFabric;
import io.selvedge.pki.CertificateAuthority;
import io.selvedge.pki.CertificateRequest;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.replication.gossip.GossipSettings;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.replication.node.RecordReplicationStateMachine;
import io.selvedge.replication.node.ReplicationInputEvent;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.TrustedServiceExports;
import io.selvedge.replication.service.TrustedServices;
import io.selvedge.socket.LineProtocolServer;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.ReportCodec;
import io.selvedge.wire.ReportMessageCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * The entry points that parse untrusted bytes, each with the exception type that it may throw to
 * reject an input.
 */
enum FuzzTarget {
  RECORD(in -> SignedRecord.parse(Bytes.of(in)).decode(), MalformedRecordException.class),
  GOSSIP(in -> GossipCodec.decode(Bytes.of(in)), MalformedRecordException.class),
  DATAGRAM(in -> GossipCodec.decodeDatagram(Bytes.of(in)), MalformedRecordException.class),
  REPORT(in -> ReportCodec.decode(Bytes.of(in)), MalformedRecordException.class),
  REPORT_MESSAGE(in -> ReportMessageCodec.decode(Bytes.of(in)), MalformedRecordException.class),
  LAN(in -> Fixtures.receiveLanAnnouncement(Bytes.of(in)), NeverThrown.class),
  STUN(PathParsers::stun, NeverThrown.class),
  IKE_STREAM(PathParsers::stream, IOException.class),
  ANSWER(in -> AnswerParsers.read(text(in)), IllegalArgumentException.class),
  RENEWAL(in -> RenewalParsers.read(text(in)), IllegalArgumentException.class),
  CRI(CriParsers::read, IOException.class),
  DNS_QUERY(Fixtures::resolve, NeverThrown.class),
  DNS_RESPONSE(FuzzTarget::response, NeverThrown.class),
  VICI(in -> Fixtures.DAEMON.answer(in), IOException.class),
  MANIFEST(in -> ManifestReader.read("a.yaml", text(in)), NeverThrown.class),
  QUESTION(in -> Fixtures.API.line("GET " + text(in)), NeverThrown.class),
  EXPLAIN(
      in -> ConnectivityExplainer.explain(Fixtures.NOW, text(in)), IllegalArgumentException.class),
  LINE(in -> RawSocket.request(Fixtures.LINES, in), NeverThrown.class),
  BACKUP(FuzzTarget::backup, IOException.class),
  JOIN(
      in -> CertificateRequest.read(JoinRequest.parse(text(in)).certificateRequest()),
      IllegalArgumentException.class),
  INVITATION(in -> NodeInvitation.parse(text(in)), IllegalArgumentException.class),
  RECORD_KEY(in -> RecordKeyPair.fromPem(text(in)), IllegalArgumentException.class),
  CERTIFICATE(
      in -> CertificateAuthority.fromPem(Fixtures.CA_KEY, text(in)),
      IllegalArgumentException.class);

  /** Passes an input to the code under test. */
  private interface Parser {
    void parse(byte[] input) throws Exception;
  }

  /** The rejection type of fuzz targets that must not throw any exception. */
  private static final class NeverThrown extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  @SuppressWarnings("ImmutableEnumChecker") // the parsers have no state of their own
  private final Parser parser;

  private final Class<? extends Exception> rejectionType;

  FuzzTarget(Parser parser, Class<? extends Exception> rejectionType) {
    this.parser = parser;
    this.rejectionType = rejectionType;
  }

  /**
   * Runs the fuzz target, and returns normally if it accepts the input or rejects it with the
   * declared exception. Any other outcome is a bug.
   */
  void run(byte[] input) {
    try {
      parser.parse(input);
    } catch (Exception thrown) {
      if (!rejectionType.isInstance(thrown)) {
        throw new IllegalStateException(this + " threw an unexpected exception", thrown);
      }
    }
  }

  private static String text(byte[] input) {
    return new String(input, StandardCharsets.UTF_8);
  }

  private static void response(byte[] input) {
    var response = DnsResponse.parse(input);
    if (response != null) {
      new EncodedDnsAnswer(DomainName.ROOT, response.sections(), 0)
          .stale()
          .sections(DomainName.ROOT)
          .all()
          .forEach(ResourceRecord::value);
    }
  }

  private static void backup(byte[] input) throws IOException {
    var reader = new BackupReader("backup", new ByteArrayInputStream(input));
    while (reader.next() != null) {
      // Read and discard every row.
    }
  }

  /** Shared fixtures for the fuzz targets that need more than the input bytes. */
  private static final class Fixtures {
    static final String PROCESS = "fuzz-" + ProcessHandle.current().pid();
    static final AuthorityApiHandler API =
        new AuthorityApiHandler(
            new SampleAuditHistory().trail(),
            InstantSource.fixed(SampleAuditHistory.END),
            SampleAuditHistory::liveStatus,
            SampleAuditHistory::diagnosticsReply);
    static final SmallFabric FABRIC = new SmallFabric("127.0.86.0/24", 2);
    static final ConnectivityExplainerInputs NOW =
        new ConnectivityExplainerInputs(
            FABRIC.view(), FABRIC.plan(1), new TreeMap<>(), new TreeMap<>(), new TreeMap<>(), 0);
    static final LocalDnsZones ZONES =
        new LocalDnsZones(
            new DnsZoneSettings(DomainName.parse("cluster.local"), 30, List.of()),
            new ServiceDnsSnapshot(
                TrustedServices.NONE,
                FABRIC.view(),
                FABRIC.plan(1),
                Map.of(),
                TrustedServiceExports.NONE));
    static final DnsResponseWriter WRITER = new DnsResponseWriter();
    static final RecordReplicationStateMachine NODE = node();
    static final RawViciServer DAEMON = RawViciServer.start(Path.of("target", PROCESS + ".vici"));
    static final Path LINES = lines();
    static final String CA_KEY =
        CertificateAuthority.create("fuzz", Instant.EPOCH, new SecureRandom()).keyPem();

    static void resolve(byte[] input) {
      var query = new DnsQuery();
      int size = Math.min(input.length, DnsQuery.SIZE_MAX);
      System.arraycopy(input, 0, query.bytes(), 0, size);
      var fault = query.read(size);
      if (fault != null) {
        var zoneAnswer = fault == Rcode.NOERROR ? ZONES.answer(query.request().question()) : null;
        var answer =
            zoneAnswer == null
                ? EncodedDnsAnswer.empty(fault)
                : new EncodedDnsAnswer(
                    query.request().question().name(),
                    zoneAnswer.sections(),
                    zoneAnswer.rotatable());
        WRITER.write(
            query,
            answer,
            DnsResponseWriter.AaRaHeaderFlags.AUTHORITATIVE_RECURSIVE,
            size,
            query.cookie());
      }
    }

    static void receiveLanAnnouncement(Bytes announcement) {
      NODE.on(
          new ReplicationInputEvent.AnnouncementReceived(announcement),
          Instant.EPOCH,
          new Random(1));
    }

    private static RecordReplicationStateMachine node() {
      var identity = FABRIC.identity(1, Path.of("ike.key"));
      var node =
          new RecordReplicationStateMachine(
              new RecordReplicationStateMachine.Identity(
                  identity.subject(), identity.signer(), identity.root()),
              new IndexedRecordSet(),
              new RecordVersion(1, 0),
              new RecordVerifier(),
              GossipSettings.DEFAULT);
      node.start(FABRIC.records(), Instant.EPOCH, new Random(1));
      return node;
    }

    private static Path lines() {
      var path = Path.of("target", PROCESS + ".lines");
      try {
        LineProtocolServer.open(path, LineProtocolServer.Handler.of(API::line));
        return path;
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }
}
