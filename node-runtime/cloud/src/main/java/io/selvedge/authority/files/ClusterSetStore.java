// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.authority.clusterset.ClusterSetMembershipVersion;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.clusterset.JoinedMemberCluster;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.disk.AtomicFile;
import io.selvedge.intent.directory.DirectorySnapshot;
import io.selvedge.intent.directory.DirectoryWatcher;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TextFormatting;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Stores the {@link ClusterSetState} in a directory: one {@code member-NAME.properties} file for
 * each cluster that joined this host, and {@code host.properties} if this cluster joined a host. A
 * host stores its own pod CIDRs in {@code self.properties}. Each file is replaced atomically. The
 * files contain no secrets.
 *
 * <p>A missing or invalid file does not end a membership, because the authority recreates the file
 * from the records that it has published. It updates an outdated file in the same manner.
 */
public record ClusterSetStore(Path directory) {
  private static final String HOST_FILE = "host.properties";
  private static final String SELF_FILE = "self.properties";
  private static final String RESTORED_FILE = "restored";
  private static final Pattern FILE_NAME =
      Pattern.compile("(?:host|self|member-([-a-z0-9]+))\\.properties");

  /** Excludes the threads of this process, which a file lock does not. */
  private static final ReentrantLock THREAD_LOCK = new ReentrantLock();

  /** Returns the store in an authority's state directory. */
  public static ClusterSetStore in(Path authorityDirectory) {
    return new ClusterSetStore(authorityDirectory.resolve("clusters"));
  }

  /** The valid content of the store, and a message for each invalid file. */
  public record Snapshot(ClusterSetState state, List<Problem> problems) {
    public Snapshot {
      problems = List.copyOf(problems);
    }
  }

  /** Reads the store. A directory that does not exist is an empty store. */
  public Snapshot read() throws IOException {
    var members = new TreeMap<String, JoinedMemberCluster>();
    var joined = ClusterSetState.EMPTY;
    var hosted = new TreeSet<Cidr>();
    var problems = new ArrayList<Problem>();
    for (var file : files().entrySet()) {
      try {
        var name = FILE_NAME.matcher(file.getKey());
        var properties = new Properties();
        properties.load(new StringReader(file.getValue()));
        if (name.matches() && name.group(1) != null) {
          members.put(name.group(1), member(name.group(1), properties));
        } else if (file.getKey().equals(SELF_FILE)) {
          hosted.addAll(cidrs(properties, "pod-cidrs"));
        } else {
          joined = hostState(properties);
        }
      } catch (MalformedRecordException | IllegalArgumentException invalid) {
        problems.add(
            Problem.error(
                "%s is invalid: %s"
                    .formatted(directory.resolve(file.getKey()), invalid.getMessage()),
                "remove the file, and join the cluster again if it is then missing"));
      }
    }
    return new Snapshot(
        new ClusterSetState(
            members, joined.host(), joined.retainedCidrs(), joined.released(), hosted),
        problems);
  }

  /**
   * Changes the stored state under a lock that excludes other threads and processes, and returns
   * the new state. Nothing is written if the function throws. Entries are never deleted.
   */
  public ClusterSetState update(UnaryOperator<ClusterSetState> change) throws IOException {
    Files.createDirectories(directory);
    THREAD_LOCK.lock();
    try (var channel =
            FileChannel.open(
                directory.resolve(".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var _ = channel.lock()) {
      var before = read().state();
      var after = change.apply(before);
      for (var member : after.members().values()) {
        if (!member.equals(before.members().get(member.name()))) {
          write("member-" + member.name() + ".properties", text(member));
        }
      }
      if (!after.hostedCidrs().equals(before.hostedCidrs())) {
        write(SELF_FILE, "pod-cidrs=%s\n".formatted(TextFormatting.join(",", after.hostedCidrs())));
      }
      var host = after.host();
      if (host != null
          && !(host.equals(before.host()) && retainedText(after).equals(retainedText(before)))) {
        write(HOST_FILE, text(host) + retainedText(after));
      }
      return after;
    } finally {
      THREAD_LOCK.unlock();
    }
  }

  /**
   * Runs the listener initially and after every change, on the watcher's thread. The directory need
   * not exist yet.
   */
  public DirectoryWatcher watch(Runnable listener) {
    return DirectoryWatcher.start(directory, FILE_NAME.asMatchPredicate(), listener);
  }

  /** Returns the text of each file by name, for a backup. */
  public SortedMap<String, String> files() throws IOException {
    var files = new TreeMap<String, String>();
    if (Files.notExists(directory)) {
      return files;
    }
    switch (DirectorySnapshot.of(directory, FILE_NAME.asMatchPredicate())) {
      case DirectorySnapshot.Unreadable(var reason) -> throw new IOException(reason);
      case DirectorySnapshot.Complete all ->
          all.files()
              .forEach((name, bytes) -> files.put(name, new String(bytes, StandardCharsets.UTF_8)));
    }
    return files;
  }

  /** Writes the {@link #files} from a backup if the store is empty, and marks it as restored. */
  public void restore(Map<String, String> files) throws IOException {
    if (!files.isEmpty() && files().isEmpty()) {
      AtomicFile.write(directory.resolve(RESTORED_FILE), "");
      for (var file : files.entrySet()) {
        write(file.getKey(), file.getValue());
      }
    }
  }

  /** Returns whether the files come from a backup, so that published records may be newer. */
  public boolean isRestored() {
    return Files.exists(directory.resolve(RESTORED_FILE));
  }

  /** Records that the restored files have been compared with the published records. */
  public void finishRestore() throws IOException {
    AtomicFile.delete(directory.resolve(RESTORED_FILE));
  }

  private void write(String file, String text) throws IOException {
    if (!FILE_NAME.matcher(file).matches()) {
      throw new IOException("'%s' is not a valid name for the file of a cluster".formatted(file));
    }
    AtomicFile.write(directory.resolve(file), text);
  }

  private static String text(JoinedMemberCluster member) {
    var profile = member.profile();
    var translation = member.ranges().translation();
    return """
    root=%s
    pod-cidrs=%s
    reserved-cidrs=%s
    retained-cidrs=%s
    control-index=%d
    export-namespaces=%s
    declared=%b
    removed=%b
    left=%b
    profile=%s
    %s\
    """
        .formatted(
            member.root().hex(),
            TextFormatting.join(",", member.ranges().podCidrs()),
            TextFormatting.join(",", member.ranges().reservedCidrs()),
            TextFormatting.join(",", member.retainedCidrs()),
            member.controlIndex(),
            TextFormatting.join(",", member.exportNamespaces()),
            member.declared(),
            member.removed(),
            member.left(),
            profile == null ? "" : profile.bytes().hex(),
            text(member.version())
                + text("translated-pod-cidrs", translation.own())
                + text("aliases", translation.aliases()));
  }

  /** Returns a line with pairs in the form {@code LOCAL>EXPOSED}, unless there are none. */
  private static String text(String key, SortedMap<Cidr, Cidr> exposedByLocal) {
    var pairs =
        exposedByLocal.entrySet().stream()
            .map(pair -> pair.getKey() + ">" + pair.getValue())
            .toList();
    return pairs.isEmpty() ? "" : "%s=%s\n".formatted(key, TextFormatting.join(",", pairs));
  }

  private static SortedMap<Cidr, Cidr> pairs(Properties file, String key) {
    var exposedByLocal = new TreeMap<Cidr, Cidr>();
    for (var pair : file.containsKey(key) ? list(file, key) : List.<String>of()) {
      var forms = pair.split(">", -1);
      if (forms.length != 2) {
        throw new IllegalArgumentException(key + " must list pairs of CIDRs");
      }
      exposedByLocal.put(Cidr.parse(forms[0]), Cidr.parse(forms[1]));
    }
    return exposedByLocal;
  }

  private static String text(JoinedHostCluster host) {
    return "name=%s\nroot=%s\nleft=%b\nrecords=%s\n%s"
        .formatted(
            host.name(),
            host.root().hex(),
            host.left(),
            TextFormatting.join(",", host.records().stream().map(SignedRecord::bytes).toList()),
            text(host.version()));
  }

  private static String text(ClusterSetMembershipVersion version) {
    return "generation=%d\nend-pending=%b\n".formatted(version.generation(), version.endPending());
  }

  private static ClusterSetMembershipVersion version(Properties file) {
    return new ClusterSetMembershipVersion(
        Integer.parseInt(value(file, "generation")), flag(file, "end-pending"));
  }

  private static String retainedText(ClusterSetState state) {
    return "retained-cidrs=%s\nreleased=%b\n"
        .formatted(TextFormatting.join(",", state.retainedCidrs()), state.released());
  }

  /** Returns the part of the state that the host's file contains. */
  private static ClusterSetState hostState(Properties file) throws MalformedRecordException {
    return new ClusterSetState(
        new TreeMap<>(),
        host(file),
        cidrs(file, "retained-cidrs"),
        flag(file, "released"),
        new TreeSet<>());
  }

  private static JoinedMemberCluster member(String name, Properties file)
      throws MalformedRecordException {
    var profile = records(file, "profile");
    return new JoinedMemberCluster(
        new MemberClusterRanges(
            name,
            cidrs(file, "pod-cidrs"),
            cidrs(file, "reserved-cidrs"),
            new ClusterCidrTranslation(
                pairs(file, "translated-pod-cidrs"), pairs(file, "aliases"))),
        RecordPublicKey.ofHex(value(file, "root")),
        Integer.parseInt(value(file, "control-index")),
        new TreeSet<>(list(file, "export-namespaces")),
        profile.isEmpty() ? null : profile.getFirst(),
        flag(file, "declared"),
        flag(file, "removed"),
        cidrs(file, "retained-cidrs"),
        flag(file, "left"),
        version(file));
  }

  private static JoinedHostCluster host(Properties file) throws MalformedRecordException {
    return new JoinedHostCluster(
        value(file, "name"),
        RecordPublicKey.ofHex(value(file, "root")),
        records(file, "records"),
        flag(file, "left"),
        version(file));
  }

  private static List<SignedRecord> records(Properties file, String key)
      throws MalformedRecordException {
    var records = new ArrayList<SignedRecord>();
    for (var hex : list(file, key)) {
      records.add(SignedRecord.parse(Bytes.ofHex(hex)));
    }
    return records;
  }

  private static SortedSet<Cidr> cidrs(Properties file, String key) {
    return list(file, key).stream().map(Cidr::parse).collect(Collectors.toCollection(TreeSet::new));
  }

  private static boolean flag(Properties file, String key) {
    return switch (value(file, key)) {
      case "true" -> true;
      case "false" -> false;
      default -> throw new IllegalArgumentException(key + " must be true or false");
    };
  }

  private static List<String> list(Properties file, String key) {
    return Stream.of(value(file, key).split(",", -1)).filter(each -> !each.isEmpty()).toList();
  }

  private static String value(Properties file, String key) {
    var value = file.getProperty(key);
    if (value == null) {
      throw new IllegalArgumentException(key + " is missing");
    }
    return value.strip();
  }
}
