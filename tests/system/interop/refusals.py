#!/usr/bin/env python3
"""Tests a broker with handcrafted batches that no client library sends. Apache Kafka, the reference, also passes.

    tests/system/interop/refusals.py BOOTSTRAP [NAME]
"""
import gzip
import struct
import sys
import time
import traceback

from wire import batch, create_topic, delete_records, produce, record

OK, UNKNOWN, INVALID_TIMESTAMP, POLICY_VIOLATION, NOT_AUTHORIZED, UNSUPPORTED_COMPRESSION, INVALID_RECORD = 0, -1, 32, 44, 53, 76, 87
NOT_LED_YET = (3, 5, 6)
GZIP, SNAPPY, LZ4, ZSTD, TRANSACTIONAL = 1, 2, 3, 4, 16

bootstrap, name = sys.argv[1], sys.argv[2] if len(sys.argv) > 2 else "broker"
run = "%d" % (time.time() * 1000)
counts = {"passed": 0, "failed": 0}


def check(what, action):
    try:
        action()
        counts["passed"] += 1
        print("ok   %s: %s" % (name, what))
    except Exception:
        counts["failed"] += 1
        print("FAIL %s: %s\n     | %s" % (name, what, traceback.format_exc().replace("\n", "\n     | ")))


def equal(expected, found):
    if expected != found:
        raise AssertionError("expected %r, found %r" % (expected, found))


def xxh32(data):
    """Supports up to 15 bytes, which is enough for an LZ4 frame header."""
    mask, p1, p2, p3, p4, p5 = 0xFFFFFFFF, 2654435761, 2246822519, 3266489917, 668265263, 374761393

    def turned(value, bits):
        return (value << bits | value >> 32 - bits) & mask

    digest, at = p5 + len(data), 0
    while at + 4 <= len(data):
        digest = turned(digest + struct.unpack_from("<I", data, at)[0] * p3 & mask, 17) * p4 & mask
        at += 4
    for byte in data[at:]:
        digest = turned(digest + byte * p5 & mask, 11) * p1 & mask
    digest = (digest ^ digest >> 15) * p2 & mask
    digest = (digest ^ digest >> 13) * p3 & mask
    return digest ^ digest >> 16


def lz4(data, flags=0x60, size=0x40, magic=0x184D2204, spoil=0, end=True):
    """A frame with one stored block."""
    header = bytes([flags, size]) + (struct.pack("<Q", len(data)) if flags & 8 else b"") + (bytes(4) if flags & 1 else b"")
    frame = struct.pack("<I", magic) + header + bytes([xxh32(header) >> 8 & 255 ^ spoil])
    return frame + struct.pack("<I", len(data) | 1 << 31) + data + (bytes(4) if end else b"")


def snappy(data):
    """A raw block of one literal of up to 60 bytes."""
    return bytes([len(data), len(data) - 1 << 2]) + data


def xerial(data, magic=b"\x82SNAPPY\0"):
    return magic + struct.pack(">iii", 1, 1, len(snappy(data))) + snappy(data)


def zstd(data, descriptor=0x20, window=b""):
    """A frame with one raw block."""
    content = bytes([len(data)]) if descriptor & 0x20 else b""
    return b"\x28\xb5\x2f\xfd" + bytes([descriptor]) + window + content + struct.pack("<I", len(data) << 3 | 1)[:3] + data


def compressed():
    one = record(0, b"key", b"value")
    return [
        ("lz4", LZ4, lz4(one), OK),
        ("lz4 with a content size", LZ4, lz4(one, 0x68), OK),
        ("lz4 with linked blocks", LZ4, lz4(one, 0x40), UNKNOWN),
        ("lz4 of another version", LZ4, lz4(one, 0xA0), UNKNOWN),
        ("lz4 with a reserved bit", LZ4, lz4(one, 0x62), UNKNOWN),
        ("lz4 with a dictionary", LZ4, lz4(one, 0x61), UNKNOWN),
        ("lz4 with a reserved bit beside the block size", LZ4, lz4(one, size=0x41), UNKNOWN),
        ("lz4 with an unknown block size", LZ4, lz4(one, size=0x30), UNKNOWN),
        ("lz4 with a wrong header checksum", LZ4, lz4(one, spoil=1), UNKNOWN),
        ("lz4 with another magic", LZ4, lz4(one, magic=0x184C2102), UNKNOWN),
        ("lz4 without an end", LZ4, lz4(one, end=False), UNKNOWN),
        ("lz4 with a block above its size", LZ4, lz4(record(0, b"key", bytes(70000))), UNKNOWN),
        ("raw snappy", SNAPPY, snappy(one), OK),
        ("snappy in xerial framing", SNAPPY, xerial(one), OK),
        ("snappy in Google's framing", SNAPPY, b"\xff\x06\0\0sNaPpY" + snappy(one), UNKNOWN),
        ("snappy in an unknown framing", SNAPPY, xerial(one, b"\x82SNAPPY\1"), UNKNOWN),
        ("snappy cut short", SNAPPY, snappy(one)[:-1], UNKNOWN),
        ("snappy with bytes left over", SNAPPY, snappy(one) + b"zz", UNKNOWN),
        ("gzip", GZIP, gzip.compress(one), OK),
        ("gzip without its trailer", GZIP, gzip.compress(one)[:-8], UNKNOWN),
        ("gzip with a wrong checksum", GZIP, gzip.compress(one)[:-8] + bytes(8), UNKNOWN),
        ("zstd", ZSTD, zstd(one), OK),
        ("zstd with a window of 128 MiB", ZSTD, zstd(one, 0, bytes([17 << 3])), OK),
        ("zstd with a window of 256 MiB", ZSTD, zstd(one, 0, bytes([18 << 3])), UNKNOWN),
        ("zstd with a reserved bit", ZSTD, zstd(one, 0x28), UNKNOWN),
        ("zstd with a checksum that is missing", ZSTD, zstd(one, 0x24), UNKNOWN),
    ]


def create(topic, **configs):
    """Kafka responds before the new topic's leader accepts records."""
    create_topic(bootstrap, topic, **configs)
    deadline = time.time() + 20
    while produce(bootstrap, topic, batch(record(0, b"first")))[0] in NOT_LED_YET and time.time() < deadline:
        time.sleep(0.1)


def bad_records_are_all_named():
    create("compacted-" + run, cleanup_policy="compact", message_timestamp_before_max_ms="3600000")
    topic = "compacted-" + run
    missing = "Compacted topic cannot accept message without key in topic partition %s-0" % topic
    shown = ", ".join("RecordError(batchIndex=%d, message='%s')" % (i, missing) for i in (0, 2, 4))
    whole = "One or more records have been rejected due to 4 record errors in total, and only showing the first three errors at most: [%s]"
    keys = batch(b"".join(record(i, b"k" if i % 2 else None) for i in range(8)), 8)
    equal((INVALID_RECORD, whole % shown, [(i, missing) for i in (0, 2, 4, 6)]), produce(bootstrap, topic, keys))
    equal(INVALID_RECORD, produce(bootstrap, topic, keys, version=7)[0])

    times = batch(record(0, None) + record(1, later_ms=-(10**10)) + record(2), 3)
    error, message, blamed = produce(bootstrap, topic, times)
    equal((INVALID_TIMESTAMP, "One or more records have been rejected due to invalid timestamp"), (error, message))
    equal([0, 1], [index for index, _ in blamed])
    if "of message with offset 1 is out of range. The timestamp should be within [" not in blamed[1][1]:
        raise AssertionError(blamed[1][1])


def a_transactional_id_beside_plain_records_is_no_offence():
    equal(OK, produce(bootstrap, "plain-" + run, batch(record(0)), transactional_id="tx")[0])
    equal(NOT_AUTHORIZED, produce(bootstrap, "plain-" + run, batch(record(0), 1, TRANSACTIONAL, (7, 0, 0)))[0])


def records_are_deleted_unless_compaction_alone_decides():
    for policy, expected in (("", (OK, 1)), ("delete", (OK, 1)), ("compact,delete", (OK, 1)), ("compact", (POLICY_VIOLATION, -1))):
        topic = "policy-%d-%s" % (len(policy), run)
        create(topic, cleanup_policy=policy)
        equal(expected, delete_records(bootstrap, topic, 1))


def zstd_needs_version_7():
    sent = batch(zstd(record(0)), 1, ZSTD)
    equal([UNSUPPORTED_COMPRESSION, UNSUPPORTED_COMPRESSION, OK], [produce(bootstrap, "plain-" + run, sent, version)[0] for version in (3, 6, 7)])


create("plain-" + run)
for what, codec, block, expected in compressed():
    check(what, lambda: equal(expected, produce(bootstrap, "plain-" + run, batch(block, 1, codec))[0]))
for action in (
    bad_records_are_all_named,
    a_transactional_id_beside_plain_records_is_no_offence,
    records_are_deleted_unless_compaction_alone_decides,
    zstd_needs_version_7,
):
    check(action.__name__.replace("_", " "), action)
print("%(passed)d passed, %(failed)d failed, 0 skipped" % counts)
sys.exit(1 if counts["failed"] else 0)
