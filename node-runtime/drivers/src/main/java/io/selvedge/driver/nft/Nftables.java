// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.driver.CommandRunner;
import io.selvedge.driver.netlink.Netlink;
import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.driver.netlink.NetlinkRequest;
import io.selvedge.driver.nft.InstalledNftTable.InstalledChain;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Installs Selvedge's nftables tables, detects changes by other programs, and reads and updates set
 * elements. Only the compilation of rules needs nft(8); everything else uses one netlink socket.
 * Calls block. Not thread-safe.
 */
public final class Nftables implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Nftables.class);

  private static final int GET_TABLE = 1;
  private static final int GET_CHAIN = 4;
  private static final int GET_RULE = 7;
  private static final int GET_SET = 10;
  private static final int GET_ELEMENTS = 13;
  private static final int GET_OBJECT = 19;
  private static final int RESET_OBJECT = 21;
  // The attributes, as in linux/netfilter/nf_tables.h without the prefix NFTA_.
  private static final int TABLE = 1;
  private static final int TABLE_FLAGS = 2;
  private static final int CHAIN_NAME = 3;
  private static final int CHAIN_HOOK = 4;
  private static final int CHAIN_POLICY = 5;
  private static final int RULE_CHAIN = 2;
  private static final int RULE_HANDLE = 3;
  private static final int RULE_EXPRESSIONS = 4;
  private static final int RULE_USERDATA = 7;
  private static final int SET_NAME = 2;
  private static final int SET_FLAGS = 3;
  private static final int LIST_ELEMENTS = 3;
  private static final int ELEM_EXPIRATION = 5;
  private static final int ELEM_EXPR = 7;
  private static final int EXPR_NAME = 1;
  private static final int EXPR_DATA = 2;
  private static final int OBJ_NAME = 2;
  private static final int OBJ_TYPE = 3;
  private static final int OBJ_DATA = 4;
  private static final int COUNTER_BYTES = 1;
  private static final int COUNTER_PACKETS = 2;

  private static final int COUNTER = 1;
  private static final int QUOTA = 2;

  /** The flag of a set that is part of a rule. */
  private static final int ANONYMOUS = 1;

  private static final int MAP = 8;

  /** The number of attempts to read objects while other programs change nftables. */
  private static final int MAX_READ_ATTEMPTS = 10;

  /**
   * The chains as this process first read them after it had written their table, by network
   * namespace and table. Comments alone do not reveal a rule that another program has edited.
   */
  private static final Map<List<Object>, Map<String, InstalledChain>> FIRST_READ =
      new ConcurrentHashMap<>();

  private final NftCommand nft;
  private final Netlink netlink;

  /** The generation number that is expected if no other program has made a change. */
  private int generation;

  /** Opens a socket in the network namespace in which the runner starts programs. */
  public Nftables(CommandRunner commands) throws IOException {
    this.nft = new NftCommand(commands);
    this.netlink = commands.call(() -> new Netlink(0));
  }

  /** Returns the socket, for requests that change no table, such as those for conntrack. */
  public Netlink netlink() {
    return netlink;
  }

  /** Starts the period that {@link #isUntouched} covers. Call this before reading the tables. */
  public void startTracking() throws IOException {
    generation = netlink.generation();
  }

  /**
   * Returns whether this object has made every transaction, in any table, since {@link
   * #startTracking}.
   */
  public boolean isUntouched() throws IOException {
    return netlink.generation() == generation;
  }

  public boolean exists(NftTableName table) throws IOException {
    return !dump(table, GET_TABLE, NetlinkMessage::type).isEmpty();
  }

  /** Reads the structure of a table, or returns null if the table does not exist. */
  public @Nullable InstalledNftTable read(NftTableName table) throws IOException {
    synchronized (table) {
      return readLocked(table);
    }
  }

  private @Nullable InstalledNftTable readLocked(NftTableName table) throws IOException {
    var flags = dump(table, GET_TABLE, each -> each.get(TABLE_FLAGS).number());
    if (flags.isEmpty()) {
      return null;
    }
    var rules = new HashMap<String, List<InstalledRule>>();
    for (var rule :
        dump(
            table,
            GET_RULE,
            each ->
                Map.entry(
                    each.get(RULE_CHAIN).text(),
                    new InstalledRule(comment(each.get(RULE_USERDATA).bytes()), hash(each))))) {
      rules.computeIfAbsent(rule.getKey(), _ -> new ArrayList<>()).add(rule.getValue());
    }
    var chains = new HashMap<String, InstalledChain>();
    dump(
            table,
            GET_CHAIN,
            each -> {
              var name = each.get(CHAIN_NAME).text();
              var hook = each.get(CHAIN_HOOK).bytes();
              boolean base = hook.length > 0;
              boolean drops = base && each.get(CHAIN_POLICY).number() != NftTransaction.ACCEPT;
              var own = rules.getOrDefault(name, List.of());
              return Map.entry(
                  name,
                  new InstalledChain(
                      base,
                      drops,
                      own.stream().map(InstalledRule::comment).toList(),
                      Objects.hash(own, Arrays.hashCode(hook))));
            })
        .forEach(chain -> chains.put(chain.getKey(), chain.getValue()));
    var first = FIRST_READ.computeIfAbsent(key(table), _ -> new HashMap<>());
    first.keySet().retainAll(chains.keySet());
    var edited = new HashSet<String>();
    chains.forEach((name, chain) -> {
      var known = first.get(name);
      if (known == null || !known.comments().equals(chain.comments())) {
        first.put(name, chain);
      } else if (known.hash() != chain.hash()) {
        edited.add(name);
      }
    });
    var objects = new HashMap<String, String>();
    dump(table, GET_SET, each -> Map.entry(each.get(SET_NAME).text(), each.get(SET_FLAGS).number()))
        .stream()
        .filter(set -> (set.getValue() & ANONYMOUS) == 0)
        .forEach(set -> objects.put(set.getKey(), (set.getValue() & MAP) == 0 ? "set" : "map"));
    dump(
            table,
            GET_OBJECT,
            each ->
                Map.entry(
                    each.get(OBJ_NAME).text(),
                    each.get(OBJ_TYPE).number() == QUOTA ? "quota" : "counter"))
        .forEach(object -> objects.put(object.getKey(), object.getValue()));
    return new InstalledNftTable((flags.getFirst() & 1) != 0, objects, chains, edited);
  }

  /** Returns whether the kernel has the objects, chains and rules of a table. */
  public boolean isInstalled(NftTable table) throws IOException {
    var installed = read(table.name());
    return installed != null && installed.matches(table);
  }

  /**
   * Writes a table in one transaction, and keeps the elements of its sets and the values of its
   * counters. Replaces the table if that is impossible, and then returns false.
   */
  public boolean install(NftTable table) throws IOException {
    return install(table, () -> List.of(table));
  }

  /** Like {@link #install(NftTable)}, but writes other tables, in order, if it must be replaced. */
  public boolean install(NftTable table, Supplier<List<NftTable>> replacements) throws IOException {
    // Two threads that both find a shared chain missing would both add its rules.
    synchronized (table.name()) {
      var installed = read(table.name());
      try {
        load(
            table.name(),
            (installed == null ? "" : installed.cleanupScript(table)) + table.script());
        return true;
      } catch (NftCommand.RejectedScriptException incompatibleObject) {
        if (installed == null) {
          throw incompatibleObject;
        }
        LOG.info(
            "replacing the nftables table {}, because it cannot be updated in place: {}",
            table.name().fullName(),
            incompatibleObject.getMessage());
        for (var replacement : replacements.get()) {
          replace(replacement);
        }
        return false;
      }
    }
  }

  /** Adds objects and chains to a table, and replaces the rules of those chains that exist. */
  void extend(NftTable part) throws IOException {
    var flushes = new StringBuilder();
    for (var chain : part.chains().keySet()) {
      flushes.append(
          "add chain %1$s %2$s\nflush chain %1$s %2$s\n".formatted(part.name().fullName(), chain));
    }
    load(part.name(), flushes + part.script());
  }

  /** Deletes a table and creates it again, in one transaction. */
  public void replace(NftTable table) throws IOException {
    load(table.name(), table.replacementScript());
  }

  /** Deletes a table, and returns whether it existed. */
  public boolean delete(NftTableName table) throws IOException {
    boolean exists = exists(table);
    if (exists) {
      var transaction = new NftTransaction();
      transaction.deleteTable(table);
      commit(transaction);
    }
    return exists;
  }

  /** Applies a transaction unless it is empty, and returns its number of operations. */
  public int commit(NftTransaction transaction) throws IOException {
    if (transaction.operations() > 0) {
      netlink.execute(transaction.end(), _ -> {});
      generation++;
    }
    return transaction.operations();
  }

  /** Returns the elements of a set or map. A missing set has none. */
  public List<NftElement> elements(NftTableName table, String set) throws IOException {
    return NftElement.joinIntervals(dumpElements(table, set, NftElement::read));
  }

  /** Returns the counter of each element of a set. */
  public Map<NftElement, NftCounter> elementCounters(NftTableName table, String set)
      throws IOException {
    var counters = new HashMap<NftElement, NftCounter>();
    dumpElements(
            table,
            set,
            each -> Map.entry(NftElement.read(each), counter(each.get(ELEM_EXPR).get(EXPR_DATA))))
        .forEach(entry -> counters.put(entry.getKey(), entry.getValue()));
    return counters;
  }

  /** Returns the remaining time of each element of a set with timeouts. */
  public List<Duration> expirations(NftTableName table, String set) throws IOException {
    return dumpElements(table, set, each -> Duration.ofMillis(number(each.get(ELEM_EXPIRATION))));
  }

  /** Returns the named counters of a table. A missing table has none. */
  public Map<String, NftCounter> counters(NftTableName table) throws IOException {
    var counters = new TreeMap<String, NftCounter>();
    dump(
            request(table, GET_OBJECT).number(OBJ_TYPE, COUNTER),
            table,
            each -> List.of(Map.entry(each.get(OBJ_NAME).text(), counter(each.get(OBJ_DATA)))))
        .forEach(entry -> counters.put(entry.getKey(), entry.getValue()));
    return counters;
  }

  /** Resets a quota, so that the kernel announces its next depletion. */
  public void resetQuota(NftTableName table, String quota) throws IOException {
    netlink.execute(
        table
            .message(new NetlinkRequest(), RESET_OBJECT, NetlinkRequest.ACK)
            .text(OBJ_NAME, quota)
            .number(OBJ_TYPE, QUOTA),
        _ -> {});
  }

  @Override
  public void close() {
    netlink.close();
  }

  private void load(NftTableName table, String script) throws IOException {
    synchronized (table) {
      nft.load(script);
      generation++;
      FIRST_READ.remove(key(table));
      readLocked(table);
    }
  }

  private List<Object> key(NftTableName table) {
    return List.of(nft.commands().prefix(), table);
  }

  private record InstalledRule(String comment, int hash) {}

  /** Hashes the handle and the expressions of a rule, without the values that packets change. */
  private static int hash(NetlinkMessage rule) {
    int hash = Arrays.hashCode(rule.get(RULE_HANDLE).bytes());
    for (var expression : rule.get(RULE_EXPRESSIONS).attributes()) {
      if (!List.of("counter", "quota").contains(expression.get(EXPR_NAME).text())) {
        hash = 31 * hash + Arrays.hashCode(expression.bytes());
      }
    }
    return hash;
  }

  private <T> List<T> dumpElements(
      NftTableName table, String set, Function<NetlinkMessage, T> decode) throws IOException {
    return dump(
        request(table, GET_ELEMENTS).text(SET_NAME, set),
        table,
        reply -> reply.get(LIST_ELEMENTS).attributes().stream().map(decode).toList());
  }

  private <T> List<T> dump(NftTableName table, int type, Function<NetlinkMessage, T> decode)
      throws IOException {
    return dump(request(table, type), table, reply -> List.of(decode.apply(reply)));
  }

  private <T> List<T> dump(
      NetlinkRequest request, NftTableName table, Function<NetlinkMessage, List<T>> decode)
      throws IOException {
    for (int attempt = 1; true; attempt++) {
      var all = new ArrayList<T>();
      try {
        netlink.execute(
            request,
            reply -> {
              // The kernel does not filter every type of object by table.
              if (reply.get(TABLE).text().equals(table.shortName())) {
                all.addAll(decode.apply(reply));
              }
            });
        return all;
      } catch (Netlink.RejectedException rejected) {
        if (rejected.isNotFound()) {
          return List.of();
        }
        throw rejected;
      } catch (IOException interrupted) {
        if (attempt == MAX_READ_ATTEMPTS) {
          throw interrupted;
        }
      }
    }
  }

  private static NetlinkRequest request(NftTableName table, int type) {
    return table.message(new NetlinkRequest(), type, NetlinkRequest.DUMP);
  }

  private static NftCounter counter(NetlinkMessage values) {
    return new NftCounter(number(values.get(COUNTER_PACKETS)), number(values.get(COUNTER_BYTES)));
  }

  private static long number(NetlinkMessage attribute) {
    return new BigInteger(1, attribute.bytes()).longValue();
  }

  /** Decodes the user data of a rule: a type, a length and a null-terminated comment. */
  private static String comment(byte[] data) {
    return data.length < 3 ? "" : new String(data, 2, data.length - 3, StandardCharsets.UTF_8);
  }
}
