#!/usr/bin/env python3
"""kafka-python prints the records of partition 0 as Kafka's console consumer does, until it is killed; for tests/RaftLog.Exchange.

    follow.py BOOTSTRAP TOPIC

It reads with read_committed if it can: from version 2.2 on.
"""
import sys

from kafka import KafkaConsumer, TopicPartition

bootstrap, topic = sys.argv[1:]
isolation = {"isolation_level": "read_committed"} if "isolation_level" in KafkaConsumer.DEFAULT_CONFIG else {}
consumer = KafkaConsumer(bootstrap_servers=bootstrap, auto_offset_reset="earliest", **isolation)
consumer.assign([TopicPartition(topic, 0)])
for record in consumer:
    print(f"Offset:{record.offset}", record.key.decode(), "NULL" if record.value is None else record.value.decode(), sep="\t", flush=True)
