#!/usr/bin/env python3
"""Old clients read through gaps, empty batches and batches without their last records, one batch at a time.

    /usr/bin/python3 tests/system/interop/compaction.py BOOTSTRAP
"""
import importlib.util
import os
import shutil
import subprocess
import sys
import time

KAFKAJS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "kafkajs")
SECONDS_MAX = 60

if not importlib.util.find_spec("kafka") or not shutil.which("kcat"):
    if os.environ.get("CI"):
        sys.exit("FAIL compaction: kafka-python or kcat is not installed")
    print("skip compaction: kafka-python or kcat is not installed\n0 passed, 0 failed, 1 skipped")
    sys.exit(0)

from kafka import KafkaAdminClient, KafkaConsumer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, NewTopic

bootstrap = sys.argv[1]
topic = "compacted-%d" % (time.time() * 1000)
keys = ["hot"] * 100 + ["hot" if i % 10 != 4 else "cold-%d" % i for i in range(30)] + ["hot"] * 40
expected = sorted({key: offset for offset, key in enumerate(keys)}.values())


def offsets_from(*command, text=None):
    done = subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=True, timeout=SECONDS_MAX)
    return [int(line) for line in done.stdout.split()]


def kcat():
    return offsets_from("kcat", "-b", bootstrap, "-t", topic, "-C", "-e", "-q", "-f", "%o\n", "-X", "max.partition.fetch.bytes=1")


def kafkajs():
    return offsets_from("node", os.path.join(KAFKAJS, "offsets.js"), bootstrap, topic, str(expected[-1]))


def kafka_python():
    consumer = KafkaConsumer(bootstrap_servers=bootstrap, auto_offset_reset="earliest", max_partition_fetch_bytes=1, consumer_timeout_ms=SECONDS_MAX * 1000)
    consumer.assign([TopicPartition(topic, 0)])
    try:
        return [record.offset for _, record in zip(expected, consumer)]
    finally:
        consumer.close()


def fill_and_compact():
    admin = KafkaAdminClient(bootstrap_servers=bootstrap)
    admin.create_topics([NewTopic(topic, num_partitions=1, replication_factor=1)])
    offsets_from("kcat", "-b", bootstrap, "-t", topic, "-P", "-K", "=", "-z", "gzip", "-X", "enable.idempotence=true", "-X", "batch.num.messages=10",
                 text="".join("%s=%s\n" % (key, "v" * 100) for key in keys))
    admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {"cleanup.policy": "compact", "max.compaction.lag.ms": "1"})])
    admin.close()
    deadline = time.monotonic() + SECONDS_MAX
    while kcat() != expected and time.monotonic() < deadline:
        pass


fill_and_compact()
has_kafkajs = shutil.which("node") and subprocess.run(["node", "-e", "require('kafkajs')"], cwd=KAFKAJS, capture_output=True).returncode == 0
if not has_kafkajs:
    if os.environ.get("CI"):
        sys.exit("FAIL compaction: kafkajs is not installed")
    print("skip compaction: kafkajs is not installed")
results = []
for read in [kcat, kafka_python] + ([kafkajs] if has_kafkajs else []):
    try:
        got = read()
    except Exception as error:
        got = error
    results.append(got == expected)
    print("%s compaction: %s reads the offsets %s: %r" % ("ok  " if results[-1] else "FAIL", read.__name__, expected, got))
print("%d passed, %d failed, %d skipped" % (results.count(True), results.count(False), not has_kafkajs))
sys.exit(0 if all(results) else 1)
