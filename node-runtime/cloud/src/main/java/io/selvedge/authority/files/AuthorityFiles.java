// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.files;

import io.selvedge.actors.persistence.JdbcFileStore;
import io.selvedge.actors.persistence.JdbcFileStore.Chunk;
import io.selvedge.disk.AtomicFile;
import io.selvedge.disk.FileReplica;
import io.selvedge.file.SecretFile;
import io.selvedge.model.Digests;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * An authority directory that several nodes share through PostgreSQL. Each node has a copy on its
 * disk. The files are encrypted with AES-256-GCM and a key that is derived from the authority's
 * key, so a backup of the database reveals no secret. Thread-safe.
 */
public record AuthorityFiles(Path directory, JdbcFileStore store) {
  /** The paths that are not shared. */
  private static final Pattern LOCAL =
      Pattern.compile("(authority\\.key|journal|refused\\.log|(.*/)?\\.).*|(invitations/)?lock");

  private static final int NONCE_BYTES = 12;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The connections of this process, by their settings. */
  private static final Map<List<?>, JdbcFileStore> STORES = new HashMap<>();

  /** The service through which {@link AtomicFile} writes to the database. */
  public static final class Replica implements FileReplica {
    @Override
    public void store(Path directory, Path file, byte @Nullable [] content, boolean append)
        throws IOException {
      var path = directory.relativize(file).toString();
      if (!LOCAL.matcher(path).matches()) {
        var files = of(directory);
        var chunk = encrypt(files.key(), path, append, content == null ? new byte[0] : content);
        files.store.write(chunk, content == null);
      }
    }
  }

  public static boolean isShared(Path directory) {
    return Files.exists(directory.resolve(FileReplica.MARKER));
  }

  /** Returns the files of a directory that {@linkplain #isShared is shared}. */
  public static synchronized AuthorityFiles of(Path directory) throws IOException {
    var settings = DatabaseSecret.in(directory).journal();
    var node = SecretFile.text(directory.resolve(FileReplica.MARKER));
    return new AuthorityFiles(
        directory,
        STORES.computeIfAbsent(List.of(settings, node), _ -> new JdbcFileStore(settings, node)));
  }

  /** Replaces the files in the database with the local ones. */
  public void upload() throws IOException {
    var key = key();
    var files = new ArrayList<Chunk>();
    for (var path : localPaths()) {
      files.add(encrypt(key, path, false, Files.readAllBytes(directory.resolve(path))));
    }
    store.replace(files);
  }

  /** Replaces the local files with those in the database, unless it has none. */
  public void download() throws IOException {
    var key = key();
    var files = new HashMap<String, ByteArrayOutputStream>();
    for (var chunk : store.read()) {
      var file = files.computeIfAbsent(chunk.path(), _ -> new ByteArrayOutputStream());
      if (!chunk.appended()) {
        file.reset();
      }
      try {
        file.writeBytes(decrypt(key, chunk));
      } catch (IOException mismatch) {
        if (!isReplacingKey()) {
          throw mismatch;
        }
        file.writeBytes(decrypt(key(AuthorityDirectories.PREVIOUS_KEY), chunk));
      }
    }
    if (files.isEmpty()) {
      throw new IOException(
          "the database contains no authority: correct its Secret, or run 'selvedge restore FILE'");
    }
    for (var path : localPaths()) {
      if (!files.containsKey(path)) {
        Files.delete(directory.resolve(path));
        var _ = directory.resolve(path).resolveSibling("").toFile().delete(); // only if it is empty
      }
    }
    for (var each : files.entrySet()) {
      var file = directory.resolve(each.getKey());
      var content = each.getValue().toByteArray();
      if (Files.notExists(file) || !Arrays.equals(content, Files.readAllBytes(file))) {
        AtomicFile.writeLocalSecret(file, content);
      }
    }
  }

  private List<String> localPaths() throws IOException {
    try (var files = Files.find(directory, 2, (_, attributes) -> attributes.isRegularFile())) {
      return files
          .map(file -> directory.relativize(file).toString())
          .filter(LOCAL.asMatchPredicate().negate())
          .toList();
    }
  }

  /** Returns whether the database may have files that the previous key has encrypted. */
  public boolean isReplacingKey() {
    return Files.exists(directory.resolve(AuthorityDirectories.PREVIOUS_KEY));
  }

  private byte[] key() throws IOException {
    return key(AuthorityDirectories.KEY_FILE);
  }

  private byte[] key(String file) throws IOException {
    var pem = SecretFile.text(directory.resolve(file));
    return Digests.hmacSha256(pem.getBytes(StandardCharsets.UTF_8))
        .doFinal("authority files".getBytes(StandardCharsets.UTF_8));
  }

  private static Chunk encrypt(byte[] key, String path, boolean append, byte[] content)
      throws IOException {
    var nonce = new byte[NONCE_BYTES];
    RANDOM.nextBytes(nonce);
    var sealed = new ByteArrayOutputStream();
    sealed.writeBytes(nonce);
    sealed.writeBytes(run(Cipher.ENCRYPT_MODE, key, path, nonce, content));
    return new Chunk(path, append, sealed.toByteArray());
  }

  private static byte[] decrypt(byte[] key, Chunk chunk) throws IOException {
    var sealed = chunk.content();
    var text = Arrays.copyOfRange(sealed, NONCE_BYTES, sealed.length);
    return run(Cipher.DECRYPT_MODE, key, chunk.path(), sealed, text);
  }

  private static byte[] run(int mode, byte[] key, String path, byte[] nonce, byte[] text)
      throws IOException {
    try {
      var cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(
          mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(128, nonce, 0, NONCE_BYTES));
      cipher.updateAAD(path.getBytes(StandardCharsets.UTF_8));
      return cipher.doFinal(text);
    } catch (GeneralSecurityException mismatch) {
      throw new IOException(
          "the database belongs to an authority with another key: correct its Secret", mismatch);
    }
  }
}
