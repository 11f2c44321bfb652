#!/usr/bin/env python3
"""Runs kafka-python 2.0.2 authentication attempts; see attempts.sh. It sends raw SASL tokens (SaslHandshake v0).

    /usr/bin/python3 tests/system/interop/logins.py AUTHORITY <ATTEMPTS
"""
import json
import logging
import multiprocessing
import queue
import sys
import threading
import urllib.request

from kafka import KafkaProducer
from kafka.oauth.abstract import AbstractTokenProvider

authority = sys.argv[1]


class Provider(AbstractTokenProvider):
    def __init__(self, user, address):
        super().__init__()
        self.request = urllib.request.Request(address, f"grant_type=client_credentials&client_id={user}".encode())

    def token(self):
        with urllib.request.urlopen(self.request, timeout=60) as answer:
            return json.load(answer)["access_token"]


class FailedLogins(logging.Handler):
    """Raw SASL has no error field: a wrong password closes the connection. The client only logs that and retries."""

    def __init__(self, outcomes):
        super().__init__(logging.ERROR)
        self.outcomes = outcomes

    def emit(self, record):
        if record.exc_info:
            self.outcomes.put(f"{record.exc_info[0].__name__} in {record.funcName}")


def write(name, bootstrap, mechanism, user, secret):
    if mechanism == "OAUTHBEARER":
        proof = {"sasl_oauth_token_provider": Provider(user, secret)}
    else:
        proof = {"sasl_plain_username": user, "sasl_plain_password": secret}
    try:
        producer = KafkaProducer(
            client_id=name, bootstrap_servers=bootstrap, security_protocol="SASL_SSL", ssl_cafile=authority, sasl_mechanism=mechanism,
            api_version_auto_timeout_ms=60000, retries=10, **proof)
        producer.send("logins", b"hello").get(60)
        return "written"
    except Exception as error:
        return type(error).__name__


def attempt(line):
    name, *rest = line.split()
    outcomes = queue.Queue()
    logging.getLogger("kafka.conn").addHandler(FailedLogins(outcomes))
    threading.Thread(target=lambda: outcomes.put(write(name, *rest)), daemon=True).start()
    return f"{name}: {outcomes.get()}"


# One process per attempt keeps the client logs separate, and stops the client's retries when it exits.
lines = sys.stdin.readlines()
with multiprocessing.get_context("fork").Pool(len(lines), maxtasksperchild=1) as pool:
    print(*pool.map(attempt, lines, chunksize=1), sep="\n")
