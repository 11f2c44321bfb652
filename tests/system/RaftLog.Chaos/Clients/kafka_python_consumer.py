"""Reads partition 0 of a topic from its beginning and prints each value, until it is killed.

    kafka_python_consumer.py BOOTSTRAP TOPIC
"""
import sys

from kafka import KafkaConsumer, TopicPartition

bootstrap, topic = sys.argv[1], sys.argv[2]
consumer = KafkaConsumer(
    bootstrap_servers=bootstrap.split(","),
    group_id=None,
    auto_offset_reset="earliest",
    enable_auto_commit=False,
    retry_backoff_ms=50,
    reconnect_backoff_ms=20,
    reconnect_backoff_max_ms=200,
    request_timeout_ms=10000,
    metadata_max_age_ms=2000,
    fetch_max_wait_ms=100,
)
consumer.assign([TopicPartition(topic, 0)])
for message in consumer:
    sys.stdout.write(message.value.decode() + "\n")
    sys.stdout.flush()
