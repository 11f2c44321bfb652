#!/usr/bin/env python3
"""kafka-python writes and reads records as lines of JSON, for tests/system/RaftLog.Exchange.

    exchange.py write BOOTSTRAP TOPIC CODEC < LINES
    exchange.py read BOOTSTRAP TOPIC COUNT > LINES
"""
import base64
import json
import sys

from kafka import KafkaConsumer, KafkaProducer, TopicPartition

from login import login

verb, bootstrap, topic, last = sys.argv[1:]


def decode(text):
    return None if text is None else base64.b64decode(text)


def encode(data):
    return None if data is None else base64.b64encode(data).decode()


if verb == "write":
    producer = KafkaProducer(bootstrap_servers=bootstrap, **login(), acks="all", compression_type=None if last == "none" else last, linger_ms=100)
    for line in sys.stdin:
        record = json.loads(line)
        headers = [(name, decode(value)) for name, value in record["headers"]]
        producer.send(topic, decode(record["value"]), decode(record["key"]), headers, 0, record["timestamp"])
    producer.flush()
else:
    consumer = KafkaConsumer(bootstrap_servers=bootstrap, **login(), consumer_timeout_ms=20000)
    partition = TopicPartition(topic, 0)
    consumer.assign([partition])
    consumer.seek_to_beginning(partition)
    for _ in range(int(last)):
        record = next(consumer)
        headers = [[name, encode(value)] for name, value in record.headers]
        print(json.dumps({"key": encode(record.key), "value": encode(record.value), "timestamp": record.timestamp, "headers": headers}))
