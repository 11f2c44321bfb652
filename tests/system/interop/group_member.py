#!/usr/bin/env python3
"""A kafka-python group member that prints its events in the format of tests/system/RaftLog.Chaos/Groups/GroupMember.cs.

    /usr/bin/python3 tests/system/interop/group_member.py BOOTSTRAP GROUP TOPIC SESSION_MS range,roundrobin

Leaves the group when stdin closes.
"""
import logging
import sys
import threading
import time

from kafka import ConsumerRebalanceListener, KafkaConsumer, OffsetAndMetadata, TopicPartition
from kafka.coordinator.assignors.range import RangePartitionAssignor
from kafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor
from kafka.errors import KafkaError

ASSIGNORS = {"range": RangePartitionAssignor, "roundrobin": RoundRobinPartitionAssignor}
bootstrap, group, topic, session_ms, assignors = sys.argv[1:6]
logging.basicConfig(stream=sys.stderr, level=logging.WARNING)


def say(kind, *words):
    # Flush immediately, so that SIGKILL cannot lose the line.
    print(kind, time.monotonic_ns(), *words, flush=True)


def pairs(positions):
    return ",".join("%d:%d" % (partition.partition, row.offset) for partition, row in positions.items())


positions = {}  # delivered and not committed yet


class Listener(ConsumerRebalanceListener):
    def on_partitions_revoked(self, revoked):
        positions.clear()
        say("A")

    def on_partitions_assigned(self, assigned):
        say("A", ",".join(str(partition.partition) for partition in assigned))


consumer = KafkaConsumer(
    bootstrap_servers=bootstrap.split(","), group_id=group, enable_auto_commit=False, auto_offset_reset="earliest",
    session_timeout_ms=int(session_ms), heartbeat_interval_ms=500, max_poll_interval_ms=5 * int(session_ms),
    partition_assignment_strategy=[ASSIGNORS[name] for name in assignors.split(",")],
    request_timeout_ms=6 * int(session_ms), connections_max_idle_ms=540000, fetch_max_wait_ms=100,
    retry_backoff_ms=50, reconnect_backoff_ms=20, reconnect_backoff_max_ms=200, metadata_max_age_ms=5000,
    api_version_auto_timeout_ms=30000)
consumer.subscribe([topic], listener=Listener())
leaving = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), leaving.set()), daemon=True).start()

while not leaving.is_set():
    try:
        polled = consumer.poll(timeout_ms=100, max_records=200)
        for partition, records in polled.items():
            if not records:
                continue
            start, end = records[0].offset, records[-1].offset + 1
            assert [record.offset for record in records] == list(range(start, end)), "offsets without gaps"
            say("D", partition.partition, start, end)
            positions[TopicPartition(topic, partition.partition)] = OffsetAndMetadata(end, "")
        if positions:
            say("C", pairs(positions))
            consumer.commit(positions)
            say("K", pairs(positions))
            positions.clear()
    except KafkaError as error:
        print("E", repr(error), flush=True)
consumer.close(autocommit=False)
