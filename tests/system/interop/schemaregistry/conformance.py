"""Behaviour that registry clients rely on. The cases share one broker, and each case has a separate subject."""
import base64
import json
import subprocess
import tempfile
import unittest
import urllib.parse
from pathlib import Path

from brokers import Client, cluster


def avro(name="Parcel", **fields):
    """Returns a record in the canonical form. A tuple is a field's type and default."""
    fields = [{"name": key, **(dict(zip(("type", "default"), kind)) if isinstance(kind, tuple) else {"type": kind})} for key, kind in fields.items()]
    return {"schema": json.dumps({"type": "record", "name": name, "namespace": "post", "fields": fields}, separators=(",", ":"))}


def json_schema(schema):
    return {"schemaType": "JSON", "schema": json.dumps(schema, indent=2)}


def proto(text):
    return {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; package post; ' + text}


def descriptor_of(file):
    """Returns protoc's descriptor of a file, in Base64."""
    descriptor_set = subprocess.check_output(["protoc", f"-I{file.parent}", "-I/usr/include", "-o/dev/stdout", file.name])
    length_end = next(index for index, byte in enumerate(descriptor_set) if index > 0 and byte < 0x80)
    return base64.b64encode(descriptor_set[length_end + 1:]).decode()


class Case(unittest.TestCase):
    client = None

    def setUp(self):
        self.subject = self._testMethodName
        self.path = f"/subjects/{self.subject}"
        self.call = self.client.call

    def get(self, path):
        return self.call("GET", path)

    def register(self, schema, **more):
        return self.call("POST", f"{self.path}/versions", **schema, **more)

    def reference(self, name, schema, *references):
        subject = f"{self.subject}:{name}"
        self.call("POST", f"/subjects/{urllib.parse.quote(subject, safe='')}/versions", **schema, references=references)
        return {"name": name, "subject": subject, "version": 1}

    def check(self, schema):
        return self.call("POST", f"/compatibility{self.path}/versions/latest?verbose=true", **schema)

    def assert_error(self, code, pattern, method, path, **body):
        status, response = self.client.send(method, path, **body)
        self.assertEqual((str(code)[:3], code), (str(status), response["error_code"]))
        self.assertRegex(response["message"], pattern)


class Clients(Case):
    """The docstrings name the clients whose integration tests expect the behaviour."""

    def test_error_messages(self):
        """confluent-kafka-python, KafkaJS"""
        for method in "POST", "DELETE":
            self.assert_error(40401, f"^Subject '{self.subject}' not found.$", method, self.path, **avro())
        self.register(avro())
        self.assert_error(40403, "^Schema not found$", "POST", self.path, **avro(grams="int"))
        self.assert_error(40403, "Schema .*not found", "GET", "/schemas/ids/7777")
        self.assert_error(40402, "Version .*not found", "GET", f"{self.path}/versions/7")
        self.assert_error(42202, "not a valid version id", "DELETE", f"{self.path}/versions/last")
        self.assert_error(42201, "Invalid schema", "POST", self.path, **avro(grams="weight"))
        self.assert_error(42203, "Invalid compatibility level", "PUT", "/config", compatibility="SIDEWAYS")
        self.assert_error(409, "incompatible with an earlier schema", "POST", f"{self.path}/versions", **avro(grams="int"))

    def test_returned_text_keeps_its_id(self):
        """confluent-kafka-dotnet"""
        for schema in avro(town={"type": "string"}), json_schema({"type": "object"}), proto("message Parcel { string town = 1; }"):
            self.path += "_"
            schema_id = self.register(schema)["id"]
            for query in "", "?format=serialized":
                returned = {**schema, "schema": self.get(f"/schemas/ids/{schema_id}{query}")["schema"]}
                self.assertEqual(schema_id, self.call("POST", self.path, **returned)["id"])
                self.assertTrue(self.check(returned)["is_compatible"])
            self.assertFalse(self.check({"schema": '"int"'})["is_compatible"])

    def test_reference_named_after_its_message(self):
        """confluent-kafka-dotnet"""
        stamp = self.reference("post.Stamp", proto("message Stamp {}"))
        schema_id = self.register(proto('import "stamp.proto"; message Letter { Stamp stamp = 1; }'), references=[stamp])["id"]
        descriptor = self.get(f"/schemas/ids/{schema_id}?format=serialized")
        self.assertEqual(schema_id, self.register(descriptor)["id"])

    def test_descriptors_with_custom_options_and_public_imports(self):
        """confluent-kafka-python"""
        files = {
            "route.proto": 'import "google/protobuf/descriptor.proto"; message Route { repeated Route via = 1; string import = 2; }'
                           "extend google.protobuf.MessageOptions { Route route = 51000; }",
            "all.proto": 'import public "route.proto";',
            "van.proto": 'import "all.proto"; message Van { option (route).via = { via { import: "a" } via {} }; option (route).import = "b";'
                         'map<int32, Route> stops = 3000000; reserved 4 to 6; reserved "horse"; }',
        }
        references = []
        with tempfile.TemporaryDirectory() as folder:
            for name, text in files.items():
                Path(folder, name).write_text(proto(text)["schema"])
                references = [self.reference(name, {"schemaType": "PROTOBUF", "schema": descriptor_of(Path(folder, name))}, *references)]
        self.assertEqual(["all.proto"], [each["name"] for each in self.get(f"{self.path}:van.proto/versions/1")["references"]])

    def test_two_references_share_a_third(self):
        """KafkaJS, confluent-kafka-python"""
        formats = [
            ("post.{}", lambda name, parts: avro(name, **{part.lower(): f"post.{part}" for part in parts})),
            ("urn:post:{}", lambda name, parts: json_schema({"$id": f"urn:post:{name}", "properties": {part: {"$ref": f"urn:post:{part}"} for part in parts}})),
            ("post/{}.proto", lambda name, parts: proto(
                "".join(f'import "post/{part}.proto";' for part in parts) + f"message {name} {{" + "".join(f"{part} f{i} = {i};" for i, part in enumerate(parts, 1)) + "}")),
        ]
        for pattern, schema in formats:
            self.path += "_"
            town = self.reference(pattern.format("Town"), schema("Town", []))
            ends = [self.reference(pattern.format(name), schema(name, ["Town"]), town) for name in ("From", "To")]
            schema_id = self.register(schema("Trip", ["From", "To"]), references=ends)["id"]
            self.assertEqual(ends, self.get(f"/schemas/ids/{schema_id}")["references"])

    def test_registration_with_metadata_returns_the_version(self):
        """confluent-kafka-javascript"""
        self.assertEqual(1, self.register(avro(), metadata={"properties": {"desk": "north"}}).get("version"))

    def test_metadata_through_both_deletions(self):
        """confluent-kafka-go, confluent-kafka-javascript"""
        schemas = [{**avro(code=[{"type": "int", "name": "n"}, "string"]), "metadata": {"properties": {"desk": desk, "floor": "2"}}} for desk in "ab"]
        first, _ = (self.register(schema)["id"] for schema in schemas)
        found = self.get(f"{self.path}/metadata?key=desk&value=a&key=floor&value=2&deleted=false")
        self.assertEqual((first, schemas[0]["metadata"]), (found["id"], found["metadata"]))
        self.assertEqual(1, self.call("DELETE", f"{self.path}/versions/1?permanent=false"))
        self.assert_error(40403, "not found", "POST", self.path, **schemas[0])
        self.assertEqual([2], self.call("DELETE", self.path))
        self.assertEqual(found["schema"], self.get(f"/schemas/ids/{first}?subject={self.subject}")["schema"])
        self.assertEqual([1, 2], self.call("DELETE", f"{self.path}?permanent=true"))
        self.assert_error(40403, "not found", "GET", f"/schemas/ids/{first}?subject={self.subject}")

    def test_usages_of_an_id(self):
        """franz-go"""
        schema_id = self.register(avro("Used"), id=-1, version=-1)["id"]
        self.assertEqual([{"subject": self.subject, "version": 1}], self.get(f"/schemas/ids/{schema_id}/versions"))
        guid = self.get(f"{self.path}/versions/1")["guid"]
        self.assertEqual([{"context": ".", "id": schema_id}], self.get(f"/schemas/guids/{guid}/ids"))
        self.assertEqual(json.loads(avro("Used")["schema"]), self.get(f"/schemas/ids/{schema_id}/schema"))

    def test_config_of_a_deleted_subject(self):
        """python-schema-registry-client"""
        self.register(avro())
        self.call("DELETE", self.path)
        self.call("PUT", f"/config/{self.subject}", compatibility="FULL", normalize=True)
        self.assert_error(40404, "soft deleted", "DELETE", self.path)
        self.assertEqual({"compatibilityLevel": "FULL", "normalize": True}, self.get(f"/config/{self.subject}"))

    def test_required_json_property_with_a_default(self):
        """python-schema-registry-client"""
        note = {"oneOf": [{"type": "null"}, {"type": "string"}]}

        def parcel(**properties):
            definition = {"type": "object", "properties": properties, "required": list(properties), "additionalProperties": note}
            return json_schema({"$ref": "#/definitions/post:Parcel", "definitions": {"post:Parcel": definition}})

        self.call("PUT", f"/config/{self.subject}", compatibility="FULL")
        self.register(parcel())
        self.assertEqual({"is_compatible": True, "messages": []}, self.check(parcel(note={**note, "default": None})))


class ReportedBugs(Case):
    """Each name is an issue in the tracker of another registry."""

    def test_karapace_58_record_in_an_array_in_a_union_evolves(self):
        old, new = (avro(items=[{"type": "array", "name": "list", "items": json.loads(item["schema"])}]) for item in (avro("Item"), avro("Item", grams=("int", 0))))
        self.register(old)
        self.assertTrue(self.check(new)["is_compatible"])

    def test_karapace_435_version_omits_the_level(self):
        self.call("PUT", f"/config/{self.subject}", compatibility="FULL")
        self.register(avro())
        self.assertNotIn("compatibility", self.get(f"{self.path}/versions/latest"))

    def test_karapace_454_verbose_check_has_reasons(self):
        self.register(json_schema({}))
        self.assertIn("$.town", self.check(json_schema({"required": ["town"]}))["messages"][0])

    def test_redpanda_5577_recursive_message_is_compared(self):
        self.register(proto("message Box { Box inner = 1; }"))
        self.assertTrue(self.check(proto("message Box { Box inner = 1; Box outer = 2; }"))["is_compatible"])

    def test_redpanda_8699_confluent_types_need_no_reference(self):
        self.assertIn("id", self.register(proto('import "confluent/type/decimal.proto"; message Fee { confluent.type.Decimal amount = 1; }')))

    def test_redpanda_23038_null_metadata_and_rules_are_accepted(self):
        self.assertEqual(["id"], list(self.register(avro(), metadata=None, ruleSet=None)))

    def test_redpanda_24958_property_named_id_is_no_keyword(self):
        self.assertIn("id", self.register(json_schema({"$schema": "https://json-schema.org/draft/2020-12/schema#", "properties": {"id": {"type": "string"}}})))

    def test_redpanda_30374_map_field_can_be_removed(self):
        self.register(proto("message Box { map<string, string> labels = 1; }"))
        self.assertTrue(self.check(proto("message Box {}"))["is_compatible"])

    def test_apicurio_700_config_falls_back_to_the_global_level(self):
        self.assertEqual({"compatibilityLevel": "BACKWARD"}, self.get(f"/config/{self.subject}?defaultToGlobal=true"))

    def test_apicurio_1081_error_has_two_fields(self):
        self.assertEqual({"error_code", "message"}, set(self.client.send("GET", f"{self.path}/versions")[1]))

    def test_apicurio_2851_minus_one_is_the_latest_version(self):
        self.assertEqual(self.register(avro())["id"], self.get(f"{self.path}/versions/-1")["id"])

    def test_apicurio_3511_latest_version_of_an_unknown_subject(self):
        self.assert_error(40401, "not found", "GET", f"{self.path}/versions/latest")

    def test_apicurio_4569_version_has_its_schema_type(self):
        self.register(json_schema({"id": "urn:post:Bag", "$defs": {"Bag": {"id": "urn:post:Bag"}}}))
        self.assertEqual("JSON", self.get(f"{self.path}/versions/latest")["schemaType"])


def conformance(executable, _):
    with cluster(executable, 1) as [broker]:
        Case.client = Client(broker.registry)
        Case.client.call("PUT", "/config", compatibility="BACKWARD")
        result = unittest.TestSuite(map(unittest.defaultTestLoader.loadTestsFromTestCase, (Clients, ReportedBugs))).run(unittest.TestResult())
    assert result.wasSuccessful(), "\n".join(f"{case}\n{trace}" for case, trace in result.errors + result.failures)
    return f"{result.testsRun} cases"
