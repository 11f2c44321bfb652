"""run.py BROKER [SCHEMAS [CHECK...]]: the schema registry of a broker executable. Needs python3-avro, protoc, and libtest-json-schema-acceptance-perl.

The failover check registers SCHEMAS schemas (2,000 by default), and the speed check five times as many.
Times are printed, not asserted.
"""
import itertools
import json
import re
import sys
import time
import traceback
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from brokers import Client, cluster
from conformance import conformance, descriptor_of

CLIENTS = 20
KILLS = 4
TEST_SUITE = Path("/usr/share/perl5/auto/share/dist/Test-JSON-Schema-Acceptance/tests")


def record(number):
    fields = [{"name": f"field_{i}", "type": ["null", "string"], "default": None} for i in range(10)]
    return json.dumps({"type": "record", "name": "R", "doc": str(number), "fields": fields}, separators=(",", ":"))


def avro_verdicts(executable, _):
    """Runs Apache Avro's own compatibility tests, and asks the registry about every pair that they compare."""
    from avro import compatibility
    from avro.test import test_compatibility

    verdicts, checker = {}, compatibility.ReaderWriterCompatibilityChecker

    class Recorder:
        def get_compatibility(self, reader, writer):
            result = checker().get_compatibility(reader, writer)
            verdicts[str(reader), str(writer)] = result.compatibility is compatibility.SchemaCompatibilityType.compatible
            return result

    test_compatibility.ReaderWriterCompatibilityChecker = Recorder
    assert unittest.defaultTestLoader.loadTestsFromModule(test_compatibility).run(unittest.TestResult()).wasSuccessful() and verdicts
    with cluster(executable, 1) as [broker]:
        client = Client(broker.registry)
        for index, ((reader, writer), expected) in enumerate(verdicts.items()):
            client.call("POST", f"/subjects/{index}/versions", schema=writer)
            assert client.call("POST", f"/compatibility/subjects/{index}/versions/1", schema=reader)["is_compatible"] == expected, (reader, writer)
    return f"{len(verdicts)} pairs agree"


def protoc_descriptors(executable, _):
    """A file's text and protoc's descriptor of it get one id."""
    files = [*Path(__file__).parent.glob("*.proto"), *Path("/usr/include/google/protobuf").glob("*.proto")]
    with cluster(executable, 1) as [broker]:
        client = Client(broker.registry)
        for file in files:
            first, second = (
                client.call("POST", f"/subjects/{file.name}/versions", schemaType="PROTOBUF", schema=schema)
                for schema in (file.read_text(), descriptor_of(file)))
            assert first["id"] == second["id"], file
    return f"{len(files)} files"


def json_schema_test_suite(executable, _):
    """Produces the values of the JSON-Schema-Test-Suite's required tests, except those that need remote schemas."""
    drafts = {
        **{f"draft{n}": f"http://json-schema.org/draft-0{n}/schema#" for n in (4, 6, 7)},
        **{f"draft{n}": f"https://json-schema.org/draft/{n}/schema" for n in ("2019-09", "2020-12")},
    }
    groups = [
        (uri, group)
        for draft, uri in drafts.items()
        for file in sorted((TEST_SUITE / draft).glob("*.json"))
        if file.stem not in ("refRemote", "vocabulary")
        for group in json.loads(file.read_text())
    ]
    count = 0
    with cluster(executable, 1) as [broker]:
        registry, admin = Client(broker.registry), Client(broker.admin)
        admin.call("POST", "/api/v1/topics", name="values")
        for index, (uri, group) in enumerate(groups):
            schema = json.dumps({"$schema": uri, **group["schema"]} if isinstance(group["schema"], dict) else group["schema"])
            status, response = registry.send("POST", f"/subjects/{index}/versions", schemaType="JSON", schema=schema)
            if status != 200 and "localhost:1234" in schema and "never downloads" in str(response):
                continue
            for test in group["tests"]:
                status, response = admin.send("POST", "/api/v1/topics/values/records", value={"text": json.dumps(test["data"])}, valueSubject=str(index))
                assert (status < 300 if test["valid"] else status == 400) and "cannot evaluate" not in str(response), (schema, test, response)
                count += 1
    assert count > 3000, f"{TEST_SUITE} has only {count} tests"
    return f"{count} verdicts agree"


def console_records(executable, _):
    """Encodes and decodes through the admin API. Well-known types use reflection, which trimming could break."""
    proto = 'syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto"; import "google/type/money.proto";'
    proto += "message M { google.protobuf.Timestamp at = 1; google.protobuf.Struct extra = 2; google.type.Money price = 3; }"
    with cluster(executable, 1) as [broker]:
        registry, admin = Client(broker.registry), Client(broker.admin)
        for kind, schema, value in [
            ("AVRO", '{"type":"map","values":"long"}', '{"a":9007199254740993}'),
            ("JSON", '{"pattern":"^a"}', '"ab"'),
            ("PROTOBUF", proto, '{"at":"2026-01-02T03:04:05Z","extra":{"a":[1,null,true]},"price":{"units":"3"}}'),
        ]:
            registry.call("POST", f"/subjects/{kind}/versions", schemaType=kind, schema=schema)
            admin.call("POST", "/api/v1/topics", name=kind)
            admin.call("POST", f"/api/v1/topics/{kind}/records", value={"text": value}, valueSubject=kind)
            decoded = admin.call("GET", f"/api/v1/topics/{kind}/records")["items"][0]["value"]["decoded"]
            assert decoded["json"] == value, decoded
    return "3 formats"


def largest_schemas(executable, _):
    """Schemas near the limits are accepted or rejected, and compared with a changed copy."""
    def chain(links, link):
        return {"title": "@", "$ref": "#/$defs/0", "$defs": {str(i): link({"$ref": f"#/$defs/{i + 1}"}) if i < links else {"const": "@"} for i in range(links + 1)}}

    schemas = [
        ("PROTOBUF", "message A {" + "".join(f"optional A f@{i}={i + 20000};" for i in range(30000)) + "}"),
        ("PROTOBUF", "".join(f"message M{i}{{optional M{i} @=1;}}" for i in range(20000))),
        ("PROTOBUF", "message @{" * 100000),
        ("AVRO", json.dumps([{"type": "fixed", "name": f"@.F{i}", "size": 1} for i in range(20000)])),
        ("AVRO", "[" * 1000000),
        ("JSON", json.dumps(chain(20000, lambda target: {"items": target}))),
        ("JSON", json.dumps(chain(60, lambda target: {"oneOf": [target, {"not": target}]}))),
        ("JSON", json.dumps({"title": "@", "oneOf": [{"const": i} for i in range(50000)]})),
        ("JSON", json.dumps({"title": "@", "pattern": "^(a|aa)+$", "enum": ["a" * 99 + "!"]})),
    ]
    times = []
    with cluster(executable, 1) as [broker]:
        client = Client(broker.registry)
        client.call("PUT", "/config", compatibility="BACKWARD")
        for (index, (kind, schema)), name in itertools.product(enumerate(schemas), "ab"):
            before = cpu_seconds(broker)
            status, response = client.send("POST", f"/subjects/{index}/versions", schemaType=kind, schema=schema.replace("@", name))
            assert status in (200, 409, 422), (index, status, response)
            times.append(f"{cpu_seconds(broker) - before:.2f}")
    return f"CPU seconds per request: {' '.join(times)}"


def cpu_seconds(broker):
    return sum(map(int, Path(f"/proc/{broker.process.pid}/stat").read_text().split()[13:15])) / 100


def failover(executable, count):
    """Clients register through all brokers while the leader is killed. Each id is read at once from every broker."""
    with cluster(executable, 3) as brokers, ThreadPoolExecutor(CLIENTS) as pool:
        def register(number):
            clients = [Client(broker.registry) for broker in brokers]
            schema_id = clients[number % 3].call("POST", f"/subjects/s{number % 7}/versions", schema=record(number))["id"]
            assert all(client.call("GET", f"/schemas/ids/{schema_id}")["schema"] == record(number) for client in clients)
            return schema_id

        results = [pool.submit(register, number) for number in range(count)]
        for kill in range(1, KILLS + 1):
            results[kill * count // (KILLS + 1)].result()
            node = None
            while not node:
                node = Client(brokers[0].admin).call("GET", "/api/v1/topics/__raftlog_schemas")["partitions"][0]["leader"]
            brokers[node - 1].kill()
            brokers[node - 1].start()
        expected = sorted((result.result(), record(number)) for number, result in enumerate(results))
        assert len(dict(expected)) == count, "an id has two meanings"
        for broker in brokers:
            assert sorted((each["id"], each["schema"]) for each in Client(broker.registry).call("GET", "/schemas")) == expected
    return f"{count} schemas from {CLIENTS} clients, {KILLS} leaders killed"


def speed(executable, count):
    count *= 5
    with cluster(executable, 1) as [broker], ThreadPoolExecutor(CLIENTS) as pool:
        def register(first):
            own = Client(broker.registry)
            for number in range(first, count, CLIENTS):
                own.call("POST", f"/subjects/s{number}/versions", schema=record(number))

        list(pool.map(register, range(CLIENTS)))
        broker.kill()
        broker.start()
        client, times = Client(broker.registry), []
        assert len(client.call("GET", "/subjects")) == count
        for _ in range(count):
            started = time.perf_counter()
            client.call("GET", "/schemas/ids/1")
            times.append(1000 * (time.perf_counter() - started))
        loaded = re.search(rf"{count} schemas in .*?(\d+) ms", broker.log.read_text())[1]
    return f"{count} schemas load in {loaded} ms; a cached lookup takes {sorted(times)[count // 2]:.2f} ms, p99 {sorted(times)[count * 99 // 100]:.2f} ms"


def main(executable, count="2000", *names):
    checks = [check for check in (conformance, avro_verdicts, protoc_descriptors, json_schema_test_suite, console_records, largest_schemas, failover, speed) if check.__name__ in names or not names]
    failed = 0
    for check in checks:
        try:
            print(f"ok   {check.__name__}: {check(Path(executable).resolve(), int(count))}", flush=True)
        except Exception:
            failed += 1
            print(f"FAIL {check.__name__}\n{traceback.format_exc()}", flush=True)
    print(f"{len(checks) - failed} passed, {failed} failed, 0 skipped")
    return failed > 0


sys.exit(main(*sys.argv[1:]))
