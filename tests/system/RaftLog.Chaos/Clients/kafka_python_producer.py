"""Produces each number on stdin (one per line) to partition 0, and prints it once acknowledged.

    kafka_python_producer.py BOOTSTRAP TOPIC

kafka-python 2.0.2 has no idempotence: retries may create duplicates. One in-flight request preserves the order.
"""
import sys
import threading

from kafka import KafkaProducer

bootstrap, topic = sys.argv[1], sys.argv[2]
producer = KafkaProducer(
    bootstrap_servers=bootstrap.split(","),
    acks="all",
    retries=10000,
    retry_backoff_ms=50,
    reconnect_backoff_ms=20,
    reconnect_backoff_max_ms=200,
    max_in_flight_requests_per_connection=1,
    request_timeout_ms=10000,
    metadata_max_age_ms=2000,
    max_block_ms=120000,
    batch_size=4096,
)
gate = threading.Lock()
failed = []


def acknowledged(number):
    with gate:
        sys.stdout.write("%d\n" % number)
        sys.stdout.flush()


for line in sys.stdin:
    number = int(line)
    sent = producer.send(topic, b"%d" % number, partition=0)
    sent.add_callback(lambda _, number=number: acknowledged(number))
    sent.add_errback(lambda error, number=number: failed.append((number, error)))
producer.flush(120)
producer.close(30)
if failed:
    sys.exit("%d records failed, the first: %r" % (len(failed), failed[0]))
