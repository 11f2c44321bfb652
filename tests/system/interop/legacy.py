#!/usr/bin/env python3
"""kafka-python 2.0.2 at each api_version before record batches; see legacy.sh.

    /usr/bin/python3 tests/system/interop/legacy.py BOOTSTRAP
"""
import itertools
import sys
import traceback

from kafka import KafkaConsumer, KafkaProducer, TopicPartition

CURRENT = (2, 5, 0)
RECORDS = [(b"key-%d" % (i % 7), None if i % 50 == 0 else b"value-%d" % i) for i in range(500)]
bootstrap = sys.argv[1]


def write(version, topic, codec):
    producer = KafkaProducer(bootstrap_servers=bootstrap, api_version=version, compression_type=codec, linger_ms=5)
    sent = [producer.send(topic, key=key, value=value, partition=0) for key, value in RECORDS]
    offsets = [each.get(30).offset for each in sent]
    producer.close()
    assert offsets == list(range(offsets[0], offsets[0] + len(RECORDS))), offsets


def read(version, topic, group=None):
    consumer = KafkaConsumer(
        bootstrap_servers=bootstrap,
        api_version=version,
        group_id=group,
        auto_offset_reset="earliest",
        consumer_timeout_ms=30000,
    )
    # Groups had no members before 0.9.
    if group and version >= (0, 9):
        consumer.subscribe([topic])
    else:
        consumer.assign([TopicPartition(topic, 0)])
    records = list(itertools.islice(consumer, len(RECORDS)))
    consumer.close()
    assert [(each.key, each.value) for each in records] == RECORDS
    return records[0].offset


def exchange(writer, reader, topic, codec):
    write(writer, topic, codec)
    assert read(reader, topic) == 0


def resume(version, topic):
    for expected in (0, len(RECORDS)):
        write(version, topic, None)
        assert read(version, topic, group=topic) == expected


def checks():
    for version in (0, 8, 1), (0, 8, 2), (0, 9), (0, 10), (0, 10, 1):
        name = ".".join(map(str, version))
        for codec in None, "gzip", "snappy", "lz4":
            # The library refuses lz4 before 0.8.2.
            if codec != "lz4" or version >= (0, 8, 2):
                yield f"{name} writes with {codec}", exchange, (version, CURRENT, f"from-{name}-{codec}", codec)
            yield f"{name} reads {codec}", exchange, (CURRENT, version, f"to-{name}-{codec}", codec)
        # Earlier versions keep offsets in ZooKeeper.
        if version >= (0, 8, 2):
            yield f"{name} resumes from its group's commits", resume, (version, f"group-{name}")


passed = failed = 0
for title, action, arguments in checks():
    try:
        action(*arguments)
    except Exception:
        failed += 1
        print(f"FAIL kafka-python {title}\n     | " + traceback.format_exc().replace("\n", "\n     | "))
    else:
        passed += 1
        print(f"ok   kafka-python {title}")
print(f"{passed} passed, {failed} failed, 0 skipped")
sys.exit(1 if failed else 0)
