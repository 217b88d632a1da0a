// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include <stdio.h>

#include "harness.h"

static struct buffer expected[RECORDED], actual[RECORDED];

static struct buffer *from_hex(struct buffer *buffer, size_t offset, const char *hex) {
    memset(buffer->data, 0, offset);
    for (buffer->length = offset; *hex; hex += 2) {
        assert(sscanf(hex, "%2hhx", &buffer->data[buffer->length++]) == 1);
    }
    return buffer;
}

static bool equal(const struct buffer *a, const struct buffer *b) {
    return a->length == b->length && memcmp(a->data, b->data, a->length) == 0;
}

// Receives a datagram, and asserts that it was either delivered or counted for the given reason.
static void expect(enum drop reason, const uint8_t *data, size_t length) {
    uint64_t drops[DROP_REASONS];
    size_t before = delivered_count;
    memcpy(drops, path.drops, sizeof drops);
    drops[reason] += reason != DROP_NONE;
    receive_from(peer(4500), data, length, NOW);
    datapath_flush(&path);
    assert(memcmp(drops, path.drops, sizeof drops) == 0);
    assert(delivered_count == before + (reason == DROP_NONE));
}

// Returns an authentic datagram with a packet of 30 or 50 bytes, after changing a plaintext byte.
static struct buffer *altered(uint32_t sequence, bool v6, size_t at, uint8_t value) {
    uint8_t plaintext[64];
    size_t length = segment(plaintext, v6, IPPROTO_UDP, 0, 0, 2);
    plaintext[length] = 0;
    plaintext[length + 1] = v6 ? IPPROTO_IPV6 : IPPROTO_IPIP;
    plaintext[at] = value;
    return seal(sequence, plaintext, length + 2);
}

static struct buffer *valid(uint32_t sequence) {
    return altered(sequence, false, 0, 0x45);
}

static void expect_for(enum drop reason, const struct buffer *datagram) {
    expect(reason, datagram->data, datagram->length);
}

static void send_packet(size_t payload, bool control) {
    static uint8_t frame[FRAME_MAX_LENGTH];
    size_t length = segment(frame + FRAME_HEADER_LENGTH, false, IPPROTO_UDP, 0, 0, payload);
    transmit(frame, FRAME_HEADER_LENGTH + length, control);
}

// Scapy 2.8.0 has encrypted these packets.
static void matches_known_answers(void) {
    static const struct {
        size_t key_length;
        const char *inner, *esp;
    } vectors[] = {
        {20, "4500001f00010000401163cc0a0001010a00020100010002000b2471616263",
         "010203040000000100000000000000011b46fa8ebb152e167f96ce811084f3e7db90517c1be766ef9b470148"
         "239ada5af5693cc416b186de31d41cffc18a45d0868607d1"},
        {28, "4500001e00010000401163cd0a0001010a00020100010002000a87736162",
         "010203040000000100000000000000013a0acb5b42999f491aadc1904e3a2532e76ea123b22de010009a818c"
         "4844fc2d3ca4d862a7c2e15151cce204f9ab18f4"},
        {36,
         "6000000000091140fd000001000000000000000000000001fd00000200000000000000000000000100010002"
         "0009a4d261",
         "01020304000000010000000000000001098f3bb65668149afbcbbb5b513c755e5e7e57d3c47c685bab274032"
         "4b214d7df035220946b3f440505bdc2ed794872c445aa44c592be77b2cc8e0b007af08ecbd60574f"},
    };
    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++) {
        reset();
        for (int inbound = 0; inbound <= 1; inbound++) {
            struct sa_config config = tunnel(inbound, SPI);
            assert(sad_add(&path.sad, &config, KEY, vectors[i].key_length));
        }
        struct buffer *frame = from_hex(&expected[0], FRAME_HEADER_LENGTH, vectors[i].inner);
        struct buffer *datagram = from_hex(&expected[1], 0, vectors[i].esp);
        transmit(frame->data, frame->length, false);
        expect_for(DROP_NONE, datagram);
        assert(sent_count == 1 && equal(&sent[0], datagram) && equal(&delivered[0], frame));
    }
}

// Scapy has encrypted these too. The vectors above leave most bytes of the nonce and the AAD zero.
static void matches_known_answers_with_full_nonces(void) {
    add(tunnel(true, SPI));
    add(tunnel(false, SPI))->esp.sequence = 0xfedcba97;
    struct buffer *frame =
        from_hex(&expected[0], FRAME_HEADER_LENGTH,
                 "4500001f00010000401163cc0a0001010a00020100010002000b2471616263");
    struct buffer *control =
        from_hex(&expected[1], 0,
                 "01020304fedcba985e1ec0defedcba98ccdfd002c352ce7fecb346a31551b344e0d3b1c1b695a987"
                 "6585b19a73d39287fcc3ec172e45ab2c3af0f328be86e3840ef520e8");
    struct buffer *random_iv =
        from_hex(&expected[2], 0,
                 "01020304fedcba998192a3b4c5d6e7f8ac1d20fce879f5eec02e1cd036c6a99dd1f4f1dd25cf7cd0"
                 "8a08be19743e9889e920dbfcd21f39eb828a0f4868a987fe87d88d3a");
    transmit(frame->data, frame->length, true);
    expect_for(DROP_NONE, control);
    expect_for(DROP_NONE, random_iv);
    assert(sent_count == 1 && equal(&sent[0], control));
    assert(equal(&delivered[0], frame) && equal(&delivered[1], frame));
}

// No test can send 2^32 packets. Nonces are unique if each IV has the whole sequence number, and if
// data and control packets count up together, also across each power of two.
static void derives_the_iv_from_every_bit_of_the_sequence_number(void) {
    struct sa *sa = add(tunnel(false, SPI));
    uint8_t plaintext[32] = {[31] = IPPROTO_IPIP};
    segment(plaintext, false, IPPROTO_UDP, 0, 0, 2);
    for (int each = 2 * 2; each < 2 * 32; each++) {
        uint32_t first = (UINT32_C(1) << each / 2) - 2;
        sa->esp.sequence = first - 1;
        sent_count = 0;
        for (uint32_t i = 0; i < 4; i++) {
            bool control = (each + i) % 2;
            assert(sad_move(&path.sad, sa, &sa->config.id.local,
                            &(struct endpoint){address("::1"), (uint16_t)i}));
            send_packet(2, control);
            datapath_flush(&path);
            assert(sent_count == i + 1 && load32(sent[i].data + 4) == first + i);
            assert(load64(sent[i].data + 8) == (control ? 0x5e1ec0de00000000u : 0) + first + i);
            assert(control || equal(&sent[i], seal(first + i, plaintext, sizeof plaintext)));
        }
    }
}

static void depends_on_every_bit_of_the_key_and_the_salt(void) {
    for (size_t length = 20; length <= sizeof KEY; length += 8) {
        reset();
        struct sa_config outbound = tunnel(false, SPI), inbound = tunnel(true, SPI);
        assert(sad_add(&path.sad, &outbound, KEY, length));
        send_packet(1, false);
        datapath_flush(&path);
        for (size_t bit = 0; bit < 8 * sizeof KEY; bit++) {
            uint8_t key[sizeof KEY];
            memcpy(key, KEY, sizeof key);
            key[bit / 8] ^= (uint8_t)(1 << bit % 8);
            assert(sad_add(&path.sad, &inbound, key, length));
            expect_for(bit < 8 * length ? DROP_AUTHENTICATION : DROP_NONE, &sent[0]);
            sad_remove(&path.sad, sad_find(&path.sad, &inbound.id));
        }
    }
}

// AddressSanitizer has these functions, but GCC lacks their header.
size_t __sanitizer_get_allocated_size(const volatile void *block);
int __sanitizer_install_malloc_and_free_hooks(void (*allocated)(const volatile void *, size_t),
                                              void (*freed)(const volatile void *));

static const uint8_t SECRET[] = "a key of 16 byteSALT";
static volatile bool scans_freed_memory; // The compiler assumes that free calls no hook.
static volatile size_t freed_secrets;

static void ignore_allocation(const volatile void *block, size_t size) {}

static void scan_for_secrets(const volatile void *block) {
    size_t size = scans_freed_memory ? __sanitizer_get_allocated_size(block) : 0;
    for (size_t at = 0; at + 4 <= size; at++) {
        const uint8_t *word = (const uint8_t *)block + at;
        freed_secrets += !memcmp(word, SECRET, 4) || !memcmp(word, SECRET + 16, 4);
    }
}

static void erases_keys_before_it_frees_their_memory(void) {
    struct sa_config outbound = tunnel(false, SPI), inbound = tunnel(true, SPI);
    assert(__sanitizer_install_malloc_and_free_hooks(ignore_allocation, scan_for_secrets));
    scans_freed_memory = true;
    assert(sad_add(&path.sad, &outbound, SECRET, 20) && sad_add(&path.sad, &inbound, SECRET, 20));
    sad_remove(&path.sad, sad_find(&path.sad, &outbound.id));
    reset();
    assert(freed_secrets == 0);

    uint8_t *volatile unerased = copy(SECRET, 20); // shows that the scan works
    free(unerased);
    assert(freed_secrets == 2);
    scans_freed_memory = false;
}

static void never_repeats_a_nonce(void) {
    struct sa *sa = add(tunnel(false, SPI));
    for (size_t i = 0; i < 400; i++) {
        if (i == 200) {
            sad_move(&path.sad, sa, &sa->config.id.local, &(struct endpoint){address("::1"), 1});
            sa->esp.sequence = UINT32_MAX - 100;
        }
        send_packet(i % 7, i % 3 == 0);
    }
    datapath_flush(&path);
    assert(sent_count == 300 && path.drops[DROP_EXPIRED] == 100);
    for (size_t i = 0; i < sent_count; i++) {
        for (size_t j = 0; j < i; j++) {
            assert(memcmp(sent[i].data + ESP_IV_OFFSET, sent[j].data + ESP_IV_OFFSET, 8) != 0);
        }
    }
    struct sa_config again = sa->config;
    assert(!sad_add(&path.sad, &again, KEY, 20));
}

static void drops_replayed_packets(void) {
    add(tunnel(true, SPI));
    expect_for(DROP_REPLAYED, valid(0));
    static bool seen[1 << 20];
    uint32_t highest = 0;
    for (int i = 0; i < 50000; i++) {
        int step = i % 500 == 0 ? rand() % 9000 : i % 2 ? 8 - rand() % 80 : -rand() % 4200;
        uint32_t sequence = (int)highest + step > 0 ? highest + (uint32_t)step : 1;
        assert(sequence < sizeof seen);
        bool fresh = !seen[sequence] && sequence + ESP_WINDOW_PACKETS > highest;
        expect_for(fresh ? DROP_NONE : DROP_REPLAYED, valid(sequence));
        seen[sequence] = true;
        highest = sequence > highest ? sequence : highest;
    }
    expect_for(DROP_NONE, valid(UINT32_MAX));
    expect_for(DROP_REPLAYED, valid(UINT32_MAX));
    expect_for(DROP_NONE, valid(UINT32_MAX - 1));
    expect_for(DROP_REPLAYED, valid(highest + 1));
}

static void drops_truncated_and_altered_packets(void) {
    add(tunnel(true, SPI));
    struct buffer *datagram = valid(3);
    for (size_t length = 0; length < datagram->length; length++) {
        expect(length < ESP_MIN_LENGTH ? DROP_MALFORMED : DROP_AUTHENTICATION, datagram->data,
               length);
    }
    for (size_t bit = 0; bit < 8 * datagram->length; bit++) {
        datagram->data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        expect_for(bit < 32 ? DROP_UNKNOWN_SPI : DROP_AUTHENTICATION, datagram);
        datagram->data[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    expect_for(DROP_NONE, datagram); // None of them has moved the window.
}

static void drops_authentic_packets_that_are_not_allowed(void) {
    add(tunnel(true, SPI));
    expect_for(DROP_SELECTOR, altered(1, false, 14, 2)); // the source 10.0.2.1
    expect_for(DROP_SELECTOR, altered(2, false, 18, 3)); // the destination 10.0.3.1
    expect_for(DROP_SELECTOR, altered(3, true, 15, 1));  // the last bit of each IPv6 prefix
    expect_for(DROP_SELECTOR, altered(4, true, 31, 1));
    expect_for(DROP_NONE, altered(5, true, 16, 0x80));
    expect_for(DROP_MALFORMED, altered(6, false, 0, 0x55)); // the version
    expect_for(DROP_MALFORMED, altered(7, false, 0, 0x44)); // the header length
    expect_for(DROP_MALFORMED, altered(8, false, 0, 0x4f));
    expect_for(DROP_MALFORMED, altered(9, false, 3, 31)); // the total length
    expect_for(DROP_MALFORMED, altered(10, true, 5, 11));
    expect_for(DROP_MALFORMED, altered(11, false, 30, 31)); // the pad length
    expect_for(DROP_MALFORMED, altered(12, false, 31, IPPROTO_IPV6));
    expect_for(DROP_DUMMY, altered(13, false, 31, IPPROTO_NONE));
    expect_for(DROP_NONE, altered(14, false, 3, 28)); // TFC padding (RFC 4303, 2.7)
    assert(delivered[1].length == FRAME_HEADER_LENGTH + 28);
}

static void accepts_only_installed_inbound_sas(void) {
    add(tunnel(false, SPI));
    expect_for(DROP_UNKNOWN_SPI, valid(1));
    sad_remove(&path.sad, add(tunnel(true, SPI)));
    expect_for(DROP_UNKNOWN_SPI, valid(1));

    uint32_t reserved = sad_reserve_spi(&path.sad);
    struct buffer *datagram = valid(1);
    store32(datagram->data, reserved);
    expect_for(DROP_UNKNOWN_SPI, datagram);
    struct sa_config config = tunnel(true, reserved);
    assert(!sad_add(&path.sad, &config, KEY, 16));
    assert(add(config)->state == SA_ACTIVE && path.sad.sas.count == 2);
}

static struct sa *add_route(uint16_t port, const char *source, unsigned source_length,
                            struct address destination, unsigned destination_length) {
    struct sa_config config = tunnel(false, SPI); // All peers have chosen the same SPI.
    config.id.remote = peer(port);
    config.sources = (struct selectors){&(struct prefix){address(source), source_length}, 1};
    config.destinations = (struct selectors){&(struct prefix){destination, destination_length}, 1};
    return add(config);
}

static struct sa *selected(const char *source, struct address destination) {
    return sad_select(&path.sad,
                      &(struct ip_packet){.source = address(source), .destination = destination});
}

static void selects_the_most_specific_and_then_the_newest_sa(void) {
    struct address wide = address("10.0.0.0"), pod = address("10.0.2.1");
    struct sa *specific = add_route(1, "10.0.1.1", 32, wide, 16);
    struct sa *older = add_route(2, "10.0.0.0", 16, address("10.0.2.0"), 24);
    struct sa *newer = add_route(3, "10.0.1.0", 24, wide, 16);
    struct sa *v6 = add_route(4, "::", 0, address("::"), 0);
    assert(selected("10.0.1.1", pod) == specific && selected("10.0.1.2", pod) == newer);
    assert(selected("10.0.9.1", pod) == older && selected("a00:101::", address("a00::")) == v6);
    assert(!selected("10.1.0.1", pod) && !selected("10.0.1.1", address("10.1.0.1")));
    sad_remove(&path.sad, newer);
    assert(selected("10.0.1.2", pod) == older);
    sad_remove(&path.sad, older);
    sad_remove(&path.sad, specific);
    send_packet(1, false);
    datapath_flush(&path);
    assert(sent_count == 0 && path.drops[DROP_NO_SA] == 1);
}

static void finds_each_of_many_sas(void) {
    for (int pass = 0; pass < 2; pass++) {
        for (uint16_t i = 1; i <= 5000; i++) {
            struct address host = {.high = 0xfd, .low = i, .v6 = true};
            if (pass == 0) {
                add_route(i, "fd00::", 8, host, 128);
            } else {
                assert(selected("fd00::1", host)->config.id.remote.port == i);
                sad_remove(&path.sad, selected("fd00::1", host));
                assert(!selected("fd00::1", host));
            }
        }
        assert(path.sad.policies.size >= path.sad.policies.count);
    }
}

static size_t expiries[SA_HARD_EXPIRED + 1];

static void record_expiry(const struct sa *sa) {
    expiries[sa->state]++;
}

static void expect_expiries(uint64_t now, size_t soft, size_t hard) {
    memset(expiries, 0, sizeof expiries);
    sad_expire(&path.sad, now, record_expiry);
    assert(expiries[SA_SOFT_EXPIRED] == soft && expiries[SA_HARD_EXPIRED] == hard);
    assert(path.sad.next_expiry > now);
}

static void ends_lifetimes(void) {
    struct sa_config config = tunnel(true, SPI);
    config.soft.time = NOW - 10;
    config.hard.time = NOW;
    add(config);
    sad_reserve_spi(&path.sad);
    expect_expiries(NOW - 11, 0, 0);
    expect_expiries(NOW - 10, 1, 0);
    expect_expiries(NOW - 1, 0, 0);
    expect_for(DROP_EXPIRED, valid(1));
    expect_expiries(NOW, 0, 1);

    config = tunnel(false, SPI);
    config.soft.packets = 1;
    config.hard.bytes = 200;
    add(config);
    for (size_t i = 0; i < 3; i++) {
        send_packet(72, false);
        expect_expiries(NOW, i == 0, i == 1);
    }
    assert(path.drops[DROP_EXPIRED] == 2);

    add(tunnel(false, SPI + 1))->packets = UINT32_MAX - 1000000;
    send_packet(1, false);
    expect_expiries(NOW, 1, 0); // before the sequence numbers run out
}

static void reports_a_move_only_for_the_newest_authentic_packet(void) {
    add(tunnel(true, SPI));
    expect_for(DROP_NONE, valid(2));
    struct buffer *datagram = valid(1);
    receive_from(peer(1), datagram->data, datagram->length, NOW);
    receive_from(peer(1), valid(2)->data, datagram->length, NOW);
    receive_from(peer(1), valid(3)->data, datagram->length - 1, NOW);
    assert(moved_count == 0);
    receive_from(peer(2), valid(3)->data, datagram->length, NOW);
    receive_from(peer(3), valid(4)->data, datagram->length, NOW);
    assert(moved_count == 1 && moved_to.port == 2);
    receive_from(peer(3), valid(5)->data, datagram->length, NOW + 1);
    assert(moved_count == 2 && moved_to.port == 3);
}

static void batches_only_what_one_system_call_can_send(void) {
    struct sa *sa = add(tunnel(false, SPI));
    const size_t payloads[] = {100, 100, 50, /**/ 50, /**/ 100};
    for (size_t i = 0; i < 5; i++) {
        send_packet(payloads[i], false);
    }
    send_packet(100, true);
    sad_move(&path.sad, sa, &sa->config.id.local, &(struct endpoint){address("192.0.2.3"), 1});
    send_packet(100, true);
    assert(batch_count == 4 && sent_to.port == 4500);
    send_packet(IP_MAX_LENGTH - 28, false);
    datapath_flush(&path);
    assert(batch_count == 5 && sent_to.port == 1 && path.drops[DROP_MALFORMED] == 1);
    assert(load32(sent[4].data + 8) == 0 && load32(sent[5].data + 8) == ESP_CONTROL_IV);
}

static void round_trip(bool v6, uint8_t protocol, size_t payload, size_t size, bool coalesce) {
    reset();
    add(tunnel(false, SPI));
    add(tunnel(true, SPI));
    path.coalescer.tcp = coalesce;
    path.coalescer.udp = coalesce;
    bool tcp = protocol == IPPROTO_TCP;
    size_t header = v6 ? 40 : 20, count = (payload + size - 1) / size;
    static uint8_t frame[FRAME_MAX_LENGTH];
    struct virtio_net_hdr offload = {.flags = VIRTIO_NET_HDR_F_NEEDS_CSUM,
                                     .gso_type = !tcp ? VIRTIO_NET_HDR_GSO_UDP_L4
                                                 : v6 ? VIRTIO_NET_HDR_GSO_TCPV6
                                                      : VIRTIO_NET_HDR_GSO_TCPV4,
                                     .gso_size = (uint16_t)size,
                                     .csum_start = (uint16_t)header};
    memcpy(frame, &offload, sizeof offload);
    size_t length = segment(frame + sizeof offload, v6, protocol, 0, 0, payload);
    for (size_t i = 0; i < count; i++) {
        size_t own = i + 1 < count ? size : payload - i * size;
        expected[i].length = segment(expected[i].data, v6, protocol, (uint16_t)i, i * size, own);
    }
    if (tcp) { // PSH belongs to the last segment.
        frame[sizeof offload + header + 13] = expected[count - 1].data[header + 13] = 0x18;
        finish(expected[count - 1].data, expected[count - 1].length);
    }

    transmit(frame, sizeof offload + length, false);
    datapath_flush(&path);
    assert(sent_count == count && batch_count <= 1 + count / 32);
    for (size_t i = 0; i < count; i++) {
        receive_from(peer(4500), sent[i].data, sent[i].length, NOW);
    }
    datapath_flush(&path);
    assert(delivered_count == (coalesce ? (count + MAX_SEGMENTS - 1) / MAX_SEGMENTS : count));
    assert(split_delivered(actual) == count);
    for (size_t i = 0; i < count; i++) {
        assert(equal(&actual[i], &expected[i]));
    }
}

static void segments_and_coalesces(void) {
    for (int each = 0; each < 8; each++) {
        bool v6 = each & 1, coalesce = each & 2;
        uint8_t protocol = each & 4 ? IPPROTO_TCP : IPPROTO_UDP;
        round_trip(v6, protocol, 1, 1000, coalesce);
        round_trip(v6, protocol, 3000, 1000, coalesce);
        round_trip(v6, protocol, 1000, 7, coalesce);
        round_trip(v6, protocol, IP_MAX_LENGTH - 72, 1327, coalesce);
    }
}

// Changes each bit of either segment in turn, with and without repairing the checksums.
static void coalescing_changes_no_packet(void) {
    for (int each = 0; each < 16; each++) {
        bool v6 = each & 1, repair = each & 2, second = each & 4;
        uint8_t protocol = each & 8 ? IPPROTO_TCP : IPPROTO_UDP;
        size_t length = segment(expected[0].data, v6, protocol, 0, 0, 20);
        for (size_t bit = 8; bit < 8 * length; bit++) {
            struct ip_packet packets[2];
            for (size_t i = 0; i < 2; i++) {
                segment(expected[i].data, v6, protocol, (uint16_t)i, 20 * i, 20);
            }
            expected[second].data[bit / 8] ^= (uint8_t)(1 << bit % 8);
            if (repair) {
                finish(expected[second].data, length);
            }
            delivered_count = 0;
            if (ip_parse(expected[0].data, length, &packets[0]) &&
                ip_parse(expected[1].data, length, &packets[1])) {
                coalescer_add(&path.coalescer, &packets[0], false);
                coalescer_add(&path.coalescer, &packets[1], false);
                coalescer_flush(&path.coalescer);
                assert(split_delivered(actual) == 2);
                for (size_t i = 0; i < 2; i++) {
                    expected[i].length = packets[i].length;
                    assert(equal(&actual[i], &expected[i]));
                }
            }
        }
    }
}

// Full-sized segments reach the limit of an IP packet before MAX_SEGMENTS.
static void coalesces_no_more_than_an_ip_packet_holds(void) {
    for (int each = 0; each < 4 * 50; each++) {
        bool v6 = each & 1;
        uint8_t protocol = each & 2 ? IPPROTO_TCP : IPPROTO_UDP;
        size_t size = 1400 - (size_t)each / 4, count = 64;
        delivered_count = 0;
        for (size_t i = 0; i < count; i++) {
            struct buffer *next = &expected[i];
            struct ip_packet packet;
            next->length = segment(next->data, v6, protocol, (uint16_t)i, i * size, size);
            assert(ip_parse(next->data, next->length, &packet));
            coalescer_add(&path.coalescer, &packet, false);
            assert(path.coalescer.packet.length <= IP_MAX_LENGTH);
        }
        coalescer_flush(&path.coalescer);
        assert(delivered_count == 2 && split_delivered(actual) == count);
        for (size_t i = 0; i < count; i++) {
            assert(equal(&actual[i], &expected[i]));
        }
    }
}

// A pod could otherwise change its addresses after the firewall has checked them.
static void refuses_offloads_that_start_inside_the_ip_header(void) {
    add(tunnel(false, SPI));
    for (int each = 0; each < 4; each++) {
        bool v6 = each & 1;
        uint8_t frame[200];
        size_t length = segment(frame + FRAME_HEADER_LENGTH, v6, IPPROTO_UDP, 0, 0, 50);
        for (uint16_t start = 0, header = v6 ? 40 : 20; start <= header; start++) {
            struct virtio_net_hdr offload = {.flags = VIRTIO_NET_HDR_F_NEEDS_CSUM,
                                             .gso_type = each & 2 ? VIRTIO_NET_HDR_GSO_UDP_L4 : 0,
                                             .gso_size = 1000,
                                             .csum_start = start,
                                             .csum_offset = 6};
            path.drops[DROP_MALFORMED] = sent_count = 0;
            transmit(memcpy(frame, &offload, sizeof offload), sizeof offload + length, false);
            datapath_flush(&path);
            assert(path.drops[DROP_MALFORMED] == (start < header) &&
                   sent_count == (start == header));
        }
    }
}

static void completes_partial_checksums(void) {
    uint8_t frame[100], *ip = frame + FRAME_HEADER_LENGTH;
    struct virtio_net_hdr offload = {
        .flags = VIRTIO_NET_HDR_F_NEEDS_CSUM, .csum_start = 20, .csum_offset = 6};
    size_t length = segment(ip, false, IPPROTO_UDP, 0, 0, 5);
    uint16_t checksum = load16(ip + 26);
    store16(ip + 26, plain_sum(IPPROTO_UDP + 13, ip + 12, 8));
    struct segmenter segmenter;
    assert(segmenter_init(&segmenter, memcpy(frame, &offload, sizeof offload), 10 + length));
    assert(load16(ip + 26) == checksum);
    offload.csum_offset = 12;
    assert(!segmenter_init(&segmenter, memcpy(frame, &offload, sizeof offload), 10 + length));
}

// The peer's outer address is in a remote selector, so the host routes ESP back into the device.
static void drops_its_own_datagrams(void) {
    static const struct {
        const char *local, *packet;
        bool looped;
    } cases[] = {
#define V4(fragment, protocol) "450000200000" fragment "40" protocol "00000a0001010a000201"
#define V6(length, next)                                                                           \
    "60000000" length next "40fd000001000000000000000000000001fd000002000000000000000000000001"
#define UDP "11941194000c000001020304"
        {"10.0.1.1", V4("4000", "11") UDP, true},
        {"10.0.1.1", V4("2000", "11") UDP, true},  // the first fragment
        {"10.0.1.1", V4("00af", "11") UDP, false}, // a later fragment, which has no ports
        {"10.0.1.1", V4("4000", "06") UDP, false},
        {"10.0.1.1", V4("4000", "11") "11951194000c000001020304", false},
        {"10.0.1.2", V4("4000", "11") UDP, false},
        {"fd00:1::1", V6("000c", "11") UDP, true},
        {"fd00:1::1", V6("0014", "2c") "1100000100000001" UDP, true},
        {"fd00:1::1", V6("0014", "2c") "1100054800000001" UDP, false},
        {"fd00:1::1", V6("0009", "2c") "110000010000000111", false},
        {"fd00:1::1", V6("0001", "2c") "11", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        reset();
        struct sa_config config = tunnel(false, SPI);
        config.id.local.address = address(cases[i].local);
        add(config);
        struct buffer *frame = from_hex(&expected[0], FRAME_HEADER_LENGTH, cases[i].packet);
        transmit(frame->data, frame->length, false);
        datapath_flush(&path);
        assert(path.drops[DROP_LOOPED] == cases[i].looped && sent_count == !cases[i].looped);
    }
}

static void bounds_the_segments_of_a_frame(void) {
    add(tunnel(false, SPI));
    static uint8_t frame[FRAME_MAX_LENGTH];
    struct virtio_net_hdr offload = {.gso_type = VIRTIO_NET_HDR_GSO_TCPV4, .gso_size = 2};
    memcpy(frame, &offload, sizeof offload);
    for (size_t extra = 0; extra <= 1; extra++) {
        size_t payload = 2 * FRAME_MAX_SEGMENTS + extra;
        size_t length = segment(frame + sizeof offload, false, IPPROTO_TCP, 0, 0, payload);
        transmit(frame, sizeof offload + length, false);
        datapath_flush(&path);
        assert(sent_count == FRAME_MAX_SEGMENTS && path.drops[DROP_MALFORMED] == extra);
    }
}

static void keeps_outbound_sas_distinct(void) {
    struct sa *victim = add_route(1, "10.0.1.0", 24, address("10.0.2.0"), 24);
    struct sa *other = add_route(2, "10.0.1.0", 24, address("10.0.3.0"), 24);
    struct sa_id taken = victim->config.id, own = other->config.id;
    assert(!sad_move(&path.sad, other, &taken.local, &taken.remote));
    assert(sad_find(&path.sad, &taken) == victim && sad_find(&path.sad, &own) == other);
    assert(sad_move(&path.sad, other, &own.local, &own.remote));
}

// Sends an IPv6 packet through a tunnel to the data path itself, and returns the delivered packets.
static size_t pass(uint8_t *frame, size_t length) {
    reset();
    add(tunnel(false, SPI));
    add(tunnel(true, SPI));
    transmit(frame, FRAME_HEADER_LENGTH + length, false);
    datapath_flush(&path);
    for (size_t i = 0; i < sent_count; i++) {
        receive_from(peer(4500), sent[i].data, sent[i].length, NOW);
    }
    datapath_flush(&path);
    return split_delivered(actual);
}

static void fragments_only_packets_for_narrow_paths(void) {
    static uint8_t frame[FRAME_MAX_LENGTH];
    uint8_t *ip = frame + FRAME_HEADER_LENGTH;
    size_t length = segment(ip, true, IPPROTO_UDP, 0, 0, 1200);
    assert(pass(frame, length) == 1);

    store32(ip, 0x60000000 | NARROW_FLOW_LABEL);
    assert(pass(frame, length) == 2 && actual[0].length == NARROW_MTU);
    assert(actual[0].data[6] == IPPROTO_FRAGMENT && actual[0].data[40] == IPPROTO_UDP);
    assert(load16(actual[0].data + 42) == 1 && load16(actual[1].data + 42) == 952);
    assert(load32(actual[0].data + 44) == load32(actual[1].data + 44));
    assert(!memcmp(actual[0].data + 48, ip + 40, 952));
    assert(actual[1].length == 48 + 256 && !memcmp(actual[1].data + 48, ip + 40 + 952, 256));

    ip[6] = IPPROTO_FRAGMENT; // one at the offset 1,200 that is not the last
    store64(ip + 40, (uint64_t)IPPROTO_UDP << 56 | (uint64_t)(1200 | 1) << 32 | 77);
    assert(pass(frame, length) == 2 && actual[1].length == 48 + 248);
    assert(load16(actual[0].data + 42) == (1200 | 1) && load32(actual[0].data + 44) == 77);
    assert(load16(actual[1].data + 42) == (2152 | 1) && load32(actual[1].data + 44) == 77);
}

static void holds_packets_until_their_sas_exist(void) {
    static uint8_t frame[FRAME_MAX_LENGTH];
    uint8_t *ip = frame + FRAME_HEADER_LENGTH;
    path.holds = true;
    size_t length = segment(ip, false, IPPROTO_UDP, 0, 0, 100);
    struct buffer original = {length, {0}};
    memcpy(original.data, ip, length);
    struct virtio_net_hdr offload = {
        .flags = VIRTIO_NET_HDR_F_NEEDS_CSUM, .csum_start = 20, .csum_offset = 6};
    memcpy(frame, &offload, sizeof offload);
    store16(ip + 26, plain_sum(IPPROTO_UDP + (uint32_t)length - 20, ip + 12, 8));
    transmit(frame, FRAME_HEADER_LENGTH + length, false);
    datapath_flush(&path);
    assert(sent_count == 0 && path.drops[DROP_NO_SA] == 0 && !datapath_may_release(&path));

    uint32_t spi = sad_reserve_spi(&path.sad);
    add(tunnel(false, spi));
    assert(datapath_may_release(&path));
    datapath_release(&path, NOW + HOLD_SECONDS - 1);
    datapath_flush(&path);
    assert(sent_count == 1 && path.held_count == 0);

    receive_from(peer(4500), sent[0].data, sent[0].length, NOW);
    datapath_flush(&path);
    assert(delivered_count == 0 && path.held_count == 1);
    add(tunnel(true, spi));
    datapath_release(&path, NOW);
    datapath_flush(&path);
    assert(split_delivered(actual) == 1 && actual[0].length == length);
    assert(!memcmp(actual[0].data, original.data, length));
}

static void bounds_the_held_packets(void) {
    static uint8_t frame[FRAME_MAX_LENGTH];
    uint8_t *ip = frame + FRAME_HEADER_LENGTH;
    path.holds = true;
    size_t length = FRAME_HEADER_LENGTH + segment(ip, false, IPPROTO_UDP, 0, 0, 100);
    for (size_t i = 0; i < 2 * HOLD_PER_FLOW; i++) {
        transmit(frame, length, false);
    }
    assert(path.held_count == HOLD_PER_FLOW && path.drops[DROP_NO_SA] == HOLD_PER_FLOW);
    for (size_t i = 0; i < 256; i++) {
        ip[19] = (uint8_t)i;
        transmit(frame, length, false);
    }
    datapath_release(&path, NOW + HOLD_SECONDS - 1);
    assert(path.held_count == HOLD_SLOTS);
    add(tunnel(false, SPI));
    datapath_release(&path, NOW + HOLD_SECONDS);
    datapath_flush(&path);
    assert(path.held_count == 0 && sent_count == 0);

    length = FRAME_HEADER_LENGTH + segment(ip, false, IPPROTO_UDP, 0, 0, HOLD_MAX_LENGTH);
    ip[18] = 9;
    transmit(frame, length, false);
    uint8_t unknown[64] = {9, 9, 9, 9};
    receive_from(peer(4500), unknown, sizeof unknown, NOW);
    assert(path.held_count == 0 && path.drops[DROP_UNKNOWN_SPI] == 1);
}

// Writes a frame with a UDP packet that has a TOS, and returns the frame.
static struct buffer *with_tos(struct buffer *frame, bool v6, uint8_t tos, uint16_t id,
                               size_t payload) {
    uint8_t *ip = (uint8_t *)memset(frame->data, 0, FRAME_HEADER_LENGTH) + FRAME_HEADER_LENGTH;
    size_t length = segment(ip, v6, IPPROTO_UDP, id, 0, payload);
    store16(ip, v6 ? 0x6000 | tos << 4 | 0xf : 0x4500 | tos);
    finish(ip, length);
    frame->length = FRAME_HEADER_LENGTH + length;
    return frame;
}

static void send_with_tos(bool v6, uint8_t tos, uint16_t id) {
    struct buffer *frame = with_tos(&actual[0], v6, tos, id, 10);
    transmit(frame->data, frame->length, false);
}

static void copies_ecn_always_and_dscp_on_request(void) {
    for (int each = 0; each < 4; each++) {
        bool v6 = each & 1, copy_dscp = each & 2;
        reset();
        add(tunnel(false, SPI))->config.copy_dscp = copy_dscp;
        for (int i = 0; i < 512; i++) { // two packets with each ECN field for each DSCP
            send_with_tos(v6, (uint8_t)(i / 2), 0);
        }
        datapath_flush(&path);
        assert(sent_count == 512 && batch_count == 256);
        for (int i = 0; i < 512; i++) {
            assert(sent_tos[i] == (copy_dscp ? i / 2 : i / 2 % 4));
        }
        send_with_tos(v6, 0x20, 0);
        send_with_tos(v6, 0xb8, 0);
        datapath_flush(&path);
        assert(batch_count == 256u + 1 + copy_dscp);
    }
}

static void decapsulates_ecn_and_keeps_the_inner_dscp(void) {
    enum { NOT_ECT = 0, ECT_1 = 1, ECT_0 = 2, CE = 3, DROP = -1 };
    // Figure 4 of RFC 6040, with a row for each inner field and a column for each outer one.
    static const int order[4] = {NOT_ECT, ECT_0, ECT_1, CE};
    static const int table[4][4] = {{NOT_ECT, NOT_ECT, NOT_ECT, DROP},
                                    {ECT_0, ECT_0, ECT_1, CE},
                                    {ECT_1, ECT_1, ECT_1, CE},
                                    {CE, CE, CE, CE}};
    add(tunnel(false, SPI));
    add(tunnel(true, SPI))->config.copy_dscp = true;
    for (int each = 0; each < 2 * 16 * 64; each++) {
        int row = each % 4, column = each / 4 % 4, dscp = each / 32, result = table[row][column];
        bool v6 = each & 16;
        sent_count = delivered_count = 0;
        send_with_tos(v6, (uint8_t)(dscp << 2 | order[row]), 0);
        datapath_flush(&path);
        received_tos = (uint8_t)(~(unsigned)dscp << 2 | order[column]);
        expect_for(result == DROP ? DROP_CONGESTION : DROP_NONE, &sent[0]);
        assert(
            result == DROP ||
            equal(&delivered[0], with_tos(&actual[0], v6, (uint8_t)(dscp << 2 | result), 0, 10)));
    }
}

static void keeps_every_header_checksum_as_valid_as_it_was(void) {
    for (int id = 0; id <= UINT16_MAX; id++) {
        uint8_t ip[32];
        struct ip_packet packet;
        size_t length = segment(ip, false, IPPROTO_UDP, (uint16_t)id, 0, 2);
        for (int each = 0; each < 8; each++) {
            bool corrupt = each & 4;
            ip[1] = each & 1 ? ECN_ECT_1 : ECN_ECT_0;
            finish(ip, length);
            ip[8] ^= corrupt;
            assert(ip_parse(ip, length, &packet));
            assert(ip_decapsulate_ecn(&packet, each & 2 ? ECN_ECT_1 : ECN_CE));
            assert((plain_sum(0, ip, 20) == 0xffff) == !corrupt);
        }
    }
}

static void coalesces_no_marked_packet_with_unmarked_ones(void) {
    for (int v6 = 0; v6 <= 1; v6++) {
        reset();
        add(tunnel(false, SPI));
        add(tunnel(true, SPI));
        for (uint16_t i = 0; i < 6; i++) {
            send_with_tos(v6, ECN_ECT_0, i);
        }
        datapath_flush(&path);
        for (uint16_t i = 0; i < 6; i++) {
            received_tos = i / 2 == 1 ? ECN_CE : ECN_ECT_0;
            receive_from(peer(4500), sent[i].data, sent[i].length, NOW);
            with_tos(&expected[i], v6, received_tos, i, 10);
        }
        datapath_flush(&path);
        assert(delivered_count == 3 && split_delivered(actual) == 6);
        for (size_t i = 0; i < 6; i++) {
            assert(
                !memcmp(actual[i].data, expected[i].data + FRAME_HEADER_LENGTH, actual[i].length));
        }
    }
}

static void keeps_the_tos_of_held_packets_and_fragments(void) {
    path.holds = true;
    struct buffer *frame = with_tos(&expected[0], true, 0xb8 | ECN_ECT_0, 0, 1200);
    store16(frame->data + FRAME_HEADER_LENGTH + 2, 0xffff); // completes NARROW_FLOW_LABEL
    transmit(frame->data, frame->length, false);
    uint32_t spi = sad_reserve_spi(&path.sad);
    add(tunnel(false, spi))->config.copy_dscp = true;
    datapath_release(&path, NOW);
    datapath_flush(&path);
    assert(sent_count == 2 && sent_tos[0] == 0xba && sent_tos[1] == 0xba);

    for (size_t i = 0; i < 2; i++) {
        received_tos = i == 0 ? ECN_CE : ECN_ECT_0;
        receive_from(peer(4500), sent[i].data, sent[i].length, NOW);
    }
    add(tunnel(true, spi));
    datapath_release(&path, NOW);
    datapath_flush(&path);
    assert(split_delivered(actual) == 2);
    assert(load32(actual[0].data) == 0x6bbfffff && load32(actual[1].data) == 0x6bafffff);
}

#define RUN(test) (reset(), test(), puts("passed: " #test))

static void joins_udp_only_between_pods_or_for_the_nested_port(void) {
    static const struct {
        const char *source, *destination;
        uint16_t port;
        size_t frames;
    } cases[] = {
        {"10.0.1.2", "10.0.2.2", 9, 1},
        {"fd00:1::2", "fd00:2::100:2", 9, 1},
        {"10.0.1.2", "10.0.2.2", 0, 3},
        {"10.0.1.2", "10.0.2.1", 9, 3}, // a node's address in its pod CIDR
        {"10.0.1.1", "10.0.2.2", 9, 3},
        {"fd00:1::2", "fd00:2::1", 9, 3},
        {"10.0.1.2", "10.0.3.129", 9, 3},
        {"10.0.1.2", "10.0.3.130", 9, 1},
        {"100.64.0.7", "100.65.0.9", 7946, 3}, // from the fabric CIDR to this node
        {"100.65.0.7", "100.64.0.9", 7946, 3}, // from an edge to the fabric CIDR
        {"100.64.0.7", "100.65.0.9", 2, 1},
    };
    struct prefix sources[] = {{address("10.0.1.0"), 24},
                               {address("fd00:1::"), 64},
                               {address("100.64.0.0"), 16},
                               {address("100.65.0.7"), 32}};
    struct prefix destinations[] = {{address("10.0.0.0"), 16},
                                    {address("10.0.3.128"), 25},
                                    {address("fd00:2::"), 64},
                                    {address("100.64.0.0"), 16},
                                    {address("100.65.0.9"), 32}};
    for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++) {
        reset();
        path.coalescer.udp = i % 2; // Linux 6.1 and earlier refuse joined datagrams.
        for (int inbound = 0; inbound <= 1; inbound++) {
            struct sa_config config = tunnel(inbound, SPI);
            config.sources = (struct selectors){sources, 4};
            config.destinations = (struct selectors){destinations, 5};
            add(config);
        }
        struct address from = address(cases[i / 2].source), to = address(cases[i / 2].destination);
        for (uint16_t id = 0; id < 3; id++) {
            uint8_t frame[200] = {}, *ip = frame + FRAME_HEADER_LENGTH;
            size_t length = segment(ip, from.v6, IPPROTO_UDP, id, 0, 64);
            address_store(&from, ip + (from.v6 ? 8 : 12));
            address_store(&to, ip + (from.v6 ? 24 : 16));
            store16(ip + (from.v6 ? 42 : 22), cases[i / 2].port);
            finish(ip, length);
            transmit(frame, FRAME_HEADER_LENGTH + length, false);
        }
        datapath_flush(&path);
        for (size_t each = 0; each < sent_count; each++) {
            receive_from(peer(4500), sent[each].data, sent[each].length, NOW);
        }
        datapath_flush(&path);
        assert(delivered_count == (i % 2 ? cases[i / 2].frames : 3));
    }
}

int main(void) {
    setbuf(stdout, NULL);
    RUN(matches_known_answers);
    RUN(matches_known_answers_with_full_nonces);
    RUN(derives_the_iv_from_every_bit_of_the_sequence_number);
    RUN(depends_on_every_bit_of_the_key_and_the_salt);
    RUN(erases_keys_before_it_frees_their_memory);
    RUN(never_repeats_a_nonce);
    RUN(drops_replayed_packets);
    RUN(drops_truncated_and_altered_packets);
    RUN(drops_authentic_packets_that_are_not_allowed);
    RUN(accepts_only_installed_inbound_sas);
    RUN(selects_the_most_specific_and_then_the_newest_sa);
    RUN(finds_each_of_many_sas);
    RUN(ends_lifetimes);
    RUN(reports_a_move_only_for_the_newest_authentic_packet);
    RUN(batches_only_what_one_system_call_can_send);
    RUN(segments_and_coalesces);
    RUN(coalescing_changes_no_packet);
    RUN(joins_udp_only_between_pods_or_for_the_nested_port);
    RUN(coalesces_no_more_than_an_ip_packet_holds);
    RUN(refuses_offloads_that_start_inside_the_ip_header);
    RUN(completes_partial_checksums);
    RUN(drops_its_own_datagrams);
    RUN(bounds_the_segments_of_a_frame);
    RUN(keeps_outbound_sas_distinct);
    RUN(holds_packets_until_their_sas_exist);
    RUN(bounds_the_held_packets);
    RUN(fragments_only_packets_for_narrow_paths);
    RUN(copies_ecn_always_and_dscp_on_request);
    RUN(decapsulates_ecn_and_keeps_the_inner_dscp);
    RUN(keeps_every_header_checksum_as_valid_as_it_was);
    RUN(coalesces_no_marked_packet_with_unmarked_ones);
    RUN(keeps_the_tos_of_held_packets_and_fragments);
    sad_clear(&path.sad);
}
