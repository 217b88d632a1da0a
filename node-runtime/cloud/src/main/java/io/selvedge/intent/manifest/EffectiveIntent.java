// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentAssembly;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.LastGood;
import io.selvedge.intent.LastGood.KeptObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the effective intent while manifests change. A rejected object retains its last good state, even across restarts, and host names are resolved again on every update.
 * <p>Without a stored state, the previous content of a rejected object is unknown, and omitting it could remove a working node. In that case the Fabric and all Nodes and Communities must be valid once before any intent is accepted.
 * <p>Not thread-safe. Calls block on DNS and disk access.
 */
public final class EffectiveIntent {
    private static final Logger LOG = LoggerFactory.getLogger(EffectiveIntent.class);

    private final LastGoodFile file;
    private final HostResolver resolver;
    private final ManifestTexts texts = new ManifestTexts();
    private final IntentAssembly.Memory memory = new IntentAssembly.Memory();
    private LastGood last;

    /**
     * Creates the effective intent from the stored state.
     * @param file the file that stores the last good objects
     */
    public EffectiveIntent(Path file, HostResolver resolver) {
        this.file = new LastGoodFile(file);
        this.resolver = resolver;
        this.last = kept(this.file);
    }

    private static LastGood kept(LastGoodFile file) {
        try {
            return file.read();
        } catch (IOException damaged) {
            LOG.atError()
                    .addKeyValue("error", damaged.getMessage())
                    .log("failed to read the last good manifests; all manifests must be" + " valid before changes are applied");
            return LastGood.NOTHING;
        }
    }

    /**
     * Returns the {@link IntentHash} of the given accepted objects.
     */
    public String id(LastGood good) {
        return IntentHash.of(good, texts);
    }

    /**
     * Returns the objects that are currently accepted.
     */
    public List<Declaration> counting() {
        return last.objects().values().stream().map(KeptObject::declaration).toList();
    }

    /**
     * Returns the intent built from the stored last good objects, for callers that cannot read the source.
     */
    public IntentResult kept(String source) {
        return look(source, new Declared.Whole(counting(), List.of()));
    }

    /**
     * Assembles the intent from the given declarations and stores the accepted objects.
     * @param source the name that errors use for the source when no single location is at fault
     * @throws IOException if the accepted objects cannot be stored, in which case the change must not be applied
     */
    public IntentResult take(String source, Declared.Whole declared) throws IOException {
        var reading = look(source, declared);
        if (reading instanceof IntentResult.Loaded(_, _, var good)) {
            if (!good.equals(last)) {
                file.write(good, texts);
            }
            // Assign even if equal: the new value shares objects with the declarations, so the old
            // one can be garbage-collected.
            last = good;
        }
        return reading;
    }

    /**
     * Assembles the intent like {@link #take}, but stores nothing.
     */
    public IntentResult look(String source, Declared declared) {
        return switch (declared) {
            case Declared.Unreadable(var reason) -> new IntentResult.Unreadable(reason);
            case Declared.Whole whole -> assemble(source, whole);
        };
    }

    /** Resolves the host names and assembles an intent without any last valid objects. */
    public static IntentResult assembleWithoutFallback(
            String source, Declared.Whole declared, HostResolver resolver) {
        var hosts = declared.declarations().stream().flatMap(Declaration::hosts).toList();
        var addresses = resolver.resolveAll(hosts, new TreeMap<>());
        return IntentAssembly.assemble(source, declared, LastGood.NOTHING.with(addresses));
    }

    private IntentResult assemble(String source, Declared.Whole declared) {
        var hosts = new TreeSet<String>();
        Stream.concat(declared.declarations().stream(), counting().stream())
                .flatMap(each -> each.hosts())
                .forEach(hosts::add);
        var now = last.with(resolver.resolveAll(hosts, last.hosts()));
        var reading = IntentAssembly.assemble(source, declared, now, memory);
        boolean isUnsafe =
                last.objects().isEmpty()
                        && !IntentAssembly.assemble(source, declared.vital(), now)
                                .errors()
                                .isEmpty();
        return isUnsafe ? reading.orNothing() : reading;
    }
}
