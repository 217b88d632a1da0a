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
 * The intent that stands while its manifests change: what is refused stays as it last was, also
 * over a restart, and host names are resolved anew each time. Owned by one thread, which it lets
 * wait for the resolver and the disk.
 *
 * <p>Where nothing is kept, nobody knows what a refused object was, and to leave it out could end a
 * node that works: then the Fabric, Nodes and Communities have to be good once.
 */
public final class EffectiveIntent {
    private static final Logger LOG = LoggerFactory.getLogger(EffectiveIntent.class);

    private final LastGoodFile file;
    private final HostResolver resolver;
    private final ManifestTexts texts = new ManifestTexts();
    private final IntentAssembly.Memory memory = new IntentAssembly.Memory();
    private LastGood last;

    /**
     * @param file where the last good objects are kept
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
                    .log("the last good manifests are lost: all have to be good once");
            return LastGood.NOTHING;
        }
    }

    /** The {@link IntentHash} of what was taken. */
    public String id(LastGood good) {
        return IntentHash.of(good, texts);
    }

    /** The objects that count. */
    public List<Declaration> counting() {
        return last.objects().values().stream().map(KeptObject::declaration).toList();
    }

    /** What counts, for whoever cannot ask the source itself. */
    public IntentResult kept(String source) {
        return look(source, new Declared.Whole(counting(), List.of()));
    }

    /**
     * What is wanted now.
     *
     * @param source how errors name the source when no single place is to blame
     * @throws IOException when what is good now cannot be kept; then nothing may change
     */
    public IntentResult take(String source, Declared.Whole declared) throws IOException {
        var reading = look(source, declared);
        if (reading instanceof IntentResult.Loaded(_, _, var good)) {
            if (!good.equals(last)) {
                file.write(good, texts);
            }
            // Also when equal: it shares what is declared, and the former can go.
            last = good;
        }
        return reading;
    }

    /** The same, and keeps nothing of it. */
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
