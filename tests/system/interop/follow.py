#!/usr/bin/env python3
"""Prints partition 0 in the console consumer's format with kafka-python until killed; for tests/system/RaftLog.Exchange.

    follow.py BOOTSTRAP TOPIC

Uses read_committed with kafka-python 2.2 or newer.
"""
import sys

from kafka import KafkaConsumer, TopicPartition

bootstrap, topic = sys.argv[1:]
isolation = {"isolation_level": "read_committed"} if "isolation_level" in KafkaConsumer.DEFAULT_CONFIG else {}
consumer = KafkaConsumer(bootstrap_servers=bootstrap, auto_offset_reset="earliest", **isolation)
consumer.assign([TopicPartition(topic, 0)])
for record in consumer:
    print(f"Offset:{record.offset}", record.key.decode(), "NULL" if record.value is None else record.value.decode(), sep="\t", flush=True)
