#!/usr/bin/env python3
"""kafka-python 2.0.2 (Debian's python3-kafka) against a broker.

    /usr/bin/python3 tests/system/interop/kafka_python.py BOOTSTRAP [RECORDS]
"""
import os
import shutil
import subprocess
import sys
import threading
import time
import traceback

from login import login

counts = {"passed": 0, "failed": 0, "skipped": 0}


def missing_tool(reason):
    """A skip for lack of a tool, which is a failure if CI is set."""
    word, count = ("FAIL", "failed") if os.environ.get("CI") else ("skip", "skipped")
    counts[count] += 1
    print("%s kafka-python: %s" % (word, reason))


def finish():
    print("%(passed)d passed, %(failed)d failed, %(skipped)d skipped" % counts)
    sys.exit(1 if counts["failed"] else 0)


def check(name, action):
    try:
        action()
    except Exception:
        counts["failed"] += 1
        print("FAIL kafka-python: " + name)
        print("     | " + traceback.format_exc().replace("\n", "\n     | "))
    else:
        counts["passed"] += 1
        print("ok   kafka-python: " + name)


try:
    from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
    from kafka.admin import ConfigResource, ConfigResourceType, NewPartitions, NewTopic
    from kafka.coordinator.assignors.range import RangePartitionAssignor
    from kafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor
    from kafka.errors import CommitFailedError, InconsistentGroupProtocolError, TopicAlreadyExistsError
except ImportError:
    missing_tool("the module is not installed")
    finish()

bootstrap = sys.argv[1]
where = {"bootstrap_servers": bootstrap, **login()}
records = int(sys.argv[2]) if len(sys.argv) > 2 else 10000
run = "%d" % (time.time() * 1000)


def expected():
    text = b"the quick brown fox jumps over the lazy dog and then some more of it"
    return [(b"%d" % (i % 97), b"value-%d-%s" % (i, text[: i % 60])) for i in range(records)]


def codecs():
    from kafka import codec

    available = [None, "gzip"]
    for name, has in (("snappy", codec.has_snappy), ("lz4", codec.has_lz4), ("zstd", codec.has_zstd)):
        if has():
            available.append(name)
        else:
            missing_tool("codec %s: its Python module is not installed" % name)
    return available


def consume(topic, count):
    consumer = KafkaConsumer(**where, auto_offset_reset="earliest", consumer_timeout_ms=20000)
    partition = TopicPartition(topic, 0)
    consumer.assign([partition])
    consumer.seek_to_beginning(partition)
    got = []
    for record in consumer:
        got.append(record)
        if len(got) == count:
            break
    consumer.close()
    return got


def round_trip(codec, keyed):
    topic = "python-%s-%s-%s" % (codec or "none", "keyed" if keyed else "unkeyed", run)
    admin = KafkaAdminClient(**where)
    admin.create_topics([NewTopic(topic, num_partitions=1, replication_factor=1)])
    admin.close()
    producer = KafkaProducer(**where, acks="all", compression_type=codec, linger_ms=5)
    want = [(key if keyed else None, value) for key, value in expected()]
    futures = [producer.send(topic, key=key, value=value, partition=0) for key, value in want]
    producer.flush()
    assert [f.get(10).offset for f in futures] == list(range(records)), "offsets start at 0 and have no gaps"
    producer.close()
    got = consume(topic, records)
    assert [(r.key, r.value) for r in got] == want, "byte-equal and in order"
    assert [r.offset for r in got] == list(range(records))


def seeks_by_time():
    topic = "python-time-" + run
    producer = KafkaProducer(**where, acks="all")
    for stamp in (1000, 2000, 3000):
        producer.send(topic, b"at-%d" % stamp, partition=0, timestamp_ms=int(time.time() * 1000) - 10000 + stamp).get(10)
    base = consume(topic, 3)
    consumer = KafkaConsumer(**where)
    partition = TopicPartition(topic, 0)
    found = consumer.offsets_for_times({partition: base[0].timestamp + 1})
    assert found[partition].offset == 1 and found[partition].timestamp == base[1].timestamp
    assert consumer.offsets_for_times({partition: base[2].timestamp + 1})[partition] is None
    assert consumer.beginning_offsets([partition])[partition] == 0
    assert consumer.end_offsets([partition])[partition] == 3
    consumer.close()
    producer.close()


def administers():
    topic = "python-admin-" + run
    admin = KafkaAdminClient(**where)
    admin.create_topics([NewTopic(topic, num_partitions=2, replication_factor=1, topic_configs={"retention.ms": "60000"})])
    try:
        admin.create_topics([NewTopic(topic, num_partitions=2, replication_factor=1)])
        raise AssertionError("a topic was created twice")
    except TopicAlreadyExistsError:
        pass
    admin.create_partitions({topic: NewPartitions(total_count=4)})
    described = admin.describe_topics([topic])
    assert len(described[0]["partitions"]) == 4, described
    resource = ConfigResource(ConfigResourceType.TOPIC, topic)
    rows = {row[0]: row[1] for reply in admin.describe_configs([resource]) for row in reply.resources[0][4]}
    assert rows["retention.ms"] == "60000" and rows["cleanup.policy"] == "delete", rows
    admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, configs={"retention.ms": "70000"})])
    rows = {row[0]: row[1] for reply in admin.describe_configs([resource]) for row in reply.resources[0][4]}
    assert rows["retention.ms"] == "70000", rows
    assert topic in admin.list_topics()
    assert len(admin.describe_cluster()["brokers"]) >= 1
    admin.delete_topics([topic])
    admin.close()


class Member(threading.Thread):
    """A group member on a separate thread; commits the offsets it has consumed."""

    def __init__(self, group, topic, **config):
        super().__init__(daemon=True)
        self.values, self.error, self.stopping = [], None, False
        self.consumer = KafkaConsumer(topic, **where, group_id=group, auto_offset_reset="earliest",
                                      enable_auto_commit=False, session_timeout_ms=6000, heartbeat_interval_ms=500, **config)
        self.start()

    def run(self):
        try:
            while not self.stopping:
                for records in self.consumer.poll(timeout_ms=100).values():
                    self.values += [record.value for record in records]
                try:
                    self.consumer.commit()
                except CommitFailedError:
                    pass  # a rebalance: the next member reads it again
        except Exception as error:
            self.error = error

    def stop(self):
        self.stopping = True
        self.join(30)
        self.consumer.close()


def until(what, holds, seconds=30):
    end = time.time() + seconds
    while not holds():
        assert time.time() < end, "in %d s: %s" % (seconds, what)
        time.sleep(0.05)


def send(topic, values, partitions):
    producer = KafkaProducer(**where, acks="all")
    for number, value in enumerate(values):
        producer.send(topic, value, partition=number % partitions)
    producer.flush()
    producer.close()


def consumes_in_a_group():
    topic, group, partitions = "python-group-" + run, "python-group-" + run, 6
    admin = KafkaAdminClient(**where)
    admin.create_topics([NewTopic(topic, num_partitions=partitions, replication_factor=1)])
    first_half, second_half = [b"a%d" % i for i in range(300)], [b"b%d" % i for i in range(300)]
    send(topic, first_half, partitions)
    one = Member(group, topic)
    until("the first reads all", lambda: set(one.values) == set(first_half))
    two = Member(group, topic)
    until("they share", lambda: len(one.consumer.assignment()) == 3 and len(two.consumer.assignment()) == 3)
    send(topic, second_half, partitions)
    until("together they read the rest", lambda: set(one.values + two.values) == set(first_half + second_half))
    assert not one.error and not two.error, (one.error, two.error)
    described = admin.describe_consumer_groups([group])[0]
    assert described.state == "Stable" and len(described.members) == 2, described
    assert group in [row[0] for row in admin.list_consumer_groups()]
    two.stop()
    until("the first has all partitions", lambda: len(one.consumer.assignment()) == partitions)
    one.stop()
    offsets = admin.list_consumer_group_offsets(group)
    assert sum(row.offset for row in offsets.values()) == 600, offsets
    third = [b"c%d" % i for i in range(60)]
    send(topic, third, partitions)
    again = Member(group, topic)
    until("it goes on from the commits", lambda: len(again.values) >= 60)
    again.stop()
    assert sorted(again.values) == sorted(third), "nothing is read twice"
    assert admin.delete_consumer_groups([group])[0][1].errno == 0
    admin.close()


def shares_a_group_with_librdkafka():
    """kcat (librdkafka) and kafka-python in one group, both with the range assignor."""
    if shutil.which("kcat") is None:
        missing_tool("shares a group with librdkafka: kcat is not installed")
        return
    topic, group, partitions = "python-shared-" + run, "python-shared-" + run, 4
    admin = KafkaAdminClient(**where)
    admin.create_topics([NewTopic(topic, num_partitions=partitions, replication_factor=1)])
    member = Member(group, topic, partition_assignment_strategy=[RangePartitionAssignor])
    until("it is assigned", lambda: len(member.consumer.assignment()) == partitions)
    kcat = subprocess.Popen(["kcat", "-b", bootstrap, "-G", group, "-q", "-u", "-X", "partition.assignment.strategy=range",
                             "-X", "auto.offset.reset=earliest", "-f", "%s\n", topic], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    try:
        until("they share", lambda: len(member.consumer.assignment()) == partitions // 2)
        values = [b"v%d" % i for i in range(400)]
        send(topic, values, partitions)
        got = set()
        reader = threading.Thread(target=lambda: [got.add(line.strip()) for line in kcat.stdout], daemon=True)
        reader.start()
        until("together they read all", lambda: got | set(member.values) == set(values))
        assert len(got) == 200 and len(member.values) == 200, (len(got), len(member.values))
    finally:
        kcat.terminate()
        kcat.wait(30)
        member.stop()
        admin.close()


def is_refused_without_an_assignor_in_common():
    topic, group = "python-odd-" + run, "python-odd-" + run
    admin = KafkaAdminClient(**where)
    admin.create_topics([NewTopic(topic, num_partitions=2, replication_factor=1)])
    admin.close()
    first = Member(group, topic, partition_assignment_strategy=[RangePartitionAssignor])
    until("the first is assigned", lambda: len(first.consumer.assignment()) == 2)
    odd = Member(group, topic, partition_assignment_strategy=[RoundRobinPartitionAssignor])
    until("the odd one is refused", lambda: odd.error is not None)
    assert isinstance(odd.error, InconsistentGroupProtocolError), odd.error
    assert len(first.consumer.assignment()) == 2 and not first.error, "the first is left alone"
    odd.stop()
    first.stop()


for codec in codecs():
    for keyed in (True, False):
        check("%d %s records with codec %s" % (records, "keyed" if keyed else "unkeyed", codec or "none"),
              lambda codec=codec, keyed=keyed: round_trip(codec, keyed))
check("seek by time, beginning and end offsets (topic auto-created)", seeks_by_time)
check("creates, describes, alters, extends and deletes a topic", administers)
check("two members share a group, commit, leave, resume", consumes_in_a_group)
check("shares a group with librdkafka", shares_a_group_with_librdkafka)
check("a member with no assignor in common is refused", is_refused_without_an_assignor_in_common)
finish()
