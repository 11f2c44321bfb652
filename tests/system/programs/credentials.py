"""Checks each source of object store credentials with a broker process and a mock cloud on loopback.

    credentials.py BROKER [CASE...]

The script runs in a network namespace of its own, and each broker gets only the variables of its case. No provider can
therefore reach a real token service or metadata address, or read the developer's credentials.
"""
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

TIMEOUT_SECONDS = 60
TENANT = "11111111-1111-1111-1111-111111111111"
CLIENT = "22222222-2222-2222-2222-222222222222"
ROLE = "arn:aws:iam::000000000000:role/"


class Cloud(BaseHTTPRequestHandler):
    """Both stores and all token services. A credential's name shows how the broker obtained it."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    uploaders = set()
    session_seconds = 3600

    def log_message(self, *_):
        pass

    def respond(self, body="", status=200, content_type="application/xml", **headers):
        self.send_response(status)
        for name, value in {"Content-Type": content_type, "Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def respond_json(self, **fields):
        self.respond(json.dumps(fields), content_type="application/json")

    def caller(self):
        authorization = self.headers.get("Authorization", "")
        if key := re.search(r"Credential=([^/]*)", authorization):
            token = self.headers.get("x-amz-security-token")
            return key[1] if token is None else f"session {key[1]}" if token == f"token-{key[1]}" else "wrong token"
        return authorization.split(":")[0] or f"sas {self.fields.get('sig')}"

    def session(self, key, token_field):
        expiry = datetime.now(timezone.utc) + timedelta(seconds=Cloud.session_seconds)
        return {"AccessKeyId": key, "SecretAccessKey": "secret", token_field: f"token-{key}", "Expiration": f"{expiry:%FT%TZ}"}

    def serve(self):
        url = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.fields = fields = dict(parse_qsl(body.decode() if self.command == "POST" else url.query))
        if url.path.startswith(("/bucket", "/account/container")):
            self.serve_store(is_azure=url.path.startswith("/account"))
        elif action := fields.get("Action"):
            self.serve_sts(action)
        elif url.path == "/container":
            self.respond_json(**self.session(f"container-{self.headers['Authorization']}", "Token"))
        elif url.path == "/latest/api/token":
            self.respond("imdsv2", content_type="text/plain")
        elif url.path.rstrip("/").endswith("/security-credentials"):
            self.respond("profile", content_type="text/plain")
        elif url.path.endswith("/security-credentials/profile"):
            self.respond_json(Code="Success", **self.session(f"instance-{self.headers['x-aws-ec2-metadata-token']}", "Token"))
        elif fields.get("client_assertion") == "revoked":
            self.respond(json.dumps({"error": "invalid_client", "error_description": "Untrusted"}), 401, "application/json")
        elif url.path == f"/{TENANT}/oauth2/v2.0/token":
            self.respond_json(token_type="Bearer", expires_in=3600, access_token=f"workload-{fields['client_assertion']}")
        elif url.path in ("/app-service", "/metadata/identity/oauth2/token"):
            token = f"managed-{fields.get('client_id', 'system')}"
            self.respond_json(token_type="Bearer", expires_on=f"{int(time.time()) + 86400}", resource=fields["resource"], access_token=token)
        else:
            self.respond(status=404)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def serve_sts(self, action):
        proof = self.fields.get("WebIdentityToken") or self.caller().split()[-1]
        if proof == "revoked":
            return self.respond("<ErrorResponse><Error><Code>AccessDenied</Code><Message>Untrusted</Message></Error></ErrorResponse>", 403)
        key = "-".join(filter(None, [self.fields["RoleArn"].removeprefix(ROLE), proof, self.fields.get("ExternalId")]))
        members = "".join(f"<{name}>{value}</{name}>" for name, value in self.session(key, "SessionToken").items())
        self.respond(f"<{action}Response><{action}Result><Credentials>{members}</Credentials></{action}Result></{action}Response>")

    def serve_store(self, is_azure):
        """Discards objects. Every read fails as missing, which makes the broker upload again."""
        if self.command == "PUT":
            Cloud.uploaders.add(self.caller())
            self.respond(status=201 if is_azure else 200)
        elif self.command == "DELETE":
            self.respond(status=202 if is_azure else 204)
        elif "list-type" in self.fields or self.fields.get("comp") == "list":
            self.respond("<EnumerationResults><Blobs/><NextMarker/></EnumerationResults>" if is_azure else "<ListBucketResult/>")
        else:
            code = "BlobNotFound" if is_azure else "NoSuchKey"
            self.respond(f"<Error><Code>{code}</Code></Error>", 404, **{"x-ms-error-code": code})


def listen(certificate=None):
    server = ThreadingHTTPServer(("127.0.0.1", 0), Cloud)
    server.handle_error = lambda *_: None
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}"


class Broker:
    """A broker with one case's settings. Every provider's endpoint is the mock."""

    def __init__(self, store, variables=None, **tiering):
        Cloud.uploaders = set()
        self.home = Path(tempfile.mkdtemp(dir=work))
        url, endpoint = ("s3://bucket", https) if store == "s3" else ("azure://account/container", f"{https}/account")
        tiering = {"url": url, "endpoint": endpoint, "caFile": work / "ca.pem", "uploadInterval": "1s", **tiering}
        settings = [f"node.dataDir={self.home}/data", *(f"tiering.{key}={value}" for key, value in tiering.items())]
        environment = {
            "HOME": self.home,
            "DOTNET_ROOT": os.environ.get("DOTNET_ROOT", ""),
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_EC2_METADATA_SERVICE_ENDPOINT": http,
            "AWS_ENDPOINT_URL_STS": https,
            "AZURE_AUTHORITY_HOST": https,
            "AZURE_POD_IDENTITY_AUTHORITY_HOST": http,
            **(variables or {}),
        }
        with open(self.home / "log", "w") as log:
            arguments = [word for setting in settings for word in ("--set", setting)]
            self.process = subprocess.Popen([broker, *arguments], cwd=self.home, env=environment, stdout=log, stderr=log)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def log(self):
        return (self.home / "log").read_text()

    def wait_until(self, holds, claim):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not holds():
            if time.monotonic() > deadline or self.process.poll() is not None:
                raise AssertionError(f"expected {claim}; uploads by {Cloud.uploaders}\n{self.log()[-1500:]}")
            time.sleep(0.1)

    def uploads_as(self, caller):
        def has_uploaded():
            request_backup()
            return caller in Cloud.uploaders

        self.wait_until(has_uploaded, f"an upload by {caller}")
        # The mock keeps no object, so the store's probe fails too, before or after this point.
        failures = [line for line in self.log().splitlines() if "Object store request failed" in line and "but does not return it" not in line]
        assert not failures, failures

    def logs(self, text):
        self.wait_until(lambda: text in self.log(), f"'{text}' in the log")


def request_backup():
    """Causes uploads. The backup itself may fail, because the mock keeps no object."""
    command = ["curl", "-q", "-s", "-m", "5", "--noproxy", "*", "-H", "Content-Type: application/json", "-d", "{}"]
    subprocess.run([*command, "http://127.0.0.1:9644/api/v1/backups"], stdout=subprocess.DEVNULL, check=False)


def write(name, text):
    (work / "new").write_text(text)
    return (work / "new").replace(work / name)


def web_identity(token):
    return {"AWS_ROLE_ARN": ROLE + "web", "AWS_WEB_IDENTITY_TOKEN_FILE": write("token", token)}


def workload_identity(token):
    return {"AZURE_TENANT_ID": TENANT, "AZURE_CLIENT_ID": CLIENT, "AZURE_FEDERATED_TOKEN_FILE": write("token", token)}


def case_key_files_are_reloaded():
    with Broker("s3", accessKeyFile=write("id", "old\n"), secretKeyFile=write("secret", "secret")) as b:
        b.uploads_as("old")
        write("id", "new\n")
        b.uploads_as("new")


def case_a_linked_credentials_file_is_reloaded():
    profile = "[default]\naws_access_key_id = {}\naws_secret_access_key = secret\n".format
    link = work / "linked-credentials"
    link.symlink_to(write("credentials", profile("old")))
    with Broker("s3", {"AWS_SHARED_CREDENTIALS_FILE": link}, ambientCredentials="true") as b:
        b.uploads_as("old")
        write("credentials", profile("new"))
        b.uploads_as("new")


def case_web_identity_is_renewed_with_the_current_token():
    Cloud.session_seconds = 120
    with Broker("s3", web_identity("first"), ambientCredentials="true") as b:
        b.uploads_as("session web-first")
        write("token", "second")
        b.uploads_as("session web-second")


def case_a_rejected_web_identity_is_named():
    with Broker("s3", web_identity("revoked"), ambientCredentials="true") as b:
        b.logs("AWS credentials cannot be obtained: Untrusted")


def case_missing_aws_credentials_are_named():
    with Broker("s3", ambientCredentials="true") as b:
        b.logs("AWS credentials cannot be obtained")


def case_pod_identity():
    variables = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{http}/container", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": write("token", "pod")}
    with Broker("s3", variables, ambientCredentials="true") as b:
        b.uploads_as("session container-pod")


def case_instance_profile():
    with Broker("s3", {"AWS_EC2_METADATA_DISABLED": "false"}, ambientCredentials="true") as b:
        b.uploads_as("session instance-imdsv2")


def case_a_role_is_assumed_with_a_web_identity():
    with Broker("s3", web_identity("pod"), ambientCredentials="true", roleArn=ROLE + "backup") as b:
        b.uploads_as("session backup-web-pod")


def case_new_keys_assume_the_role_again():
    keys = {"accessKeyFile": write("id", "old"), "secretKeyFile": write("secret", "secret")}
    with Broker("s3", roleArn=ROLE + "backup", **keys) as b:
        b.uploads_as("session backup-old")
        write("id", "new")
        b.uploads_as("session backup-new")


def case_a_profile_assumes_its_role():
    profiles = f"""
[default]
role_arn = {ROLE}backup
source_profile = user
external_id = tenant
[profile user]
aws_access_key_id = user
aws_secret_access_key = secret
"""
    with Broker("s3", {"AWS_CONFIG_FILE": write("config", profiles)}, ambientCredentials="true") as b:
        b.uploads_as("session backup-user-tenant")


def case_azure_account_key():
    with Broker("azure", secretKeyFile=write("secret", "AAAA")) as b:
        b.uploads_as("SharedKey account")


def case_azure_sas_is_reloaded():
    with Broker("azure", sasTokenFile=write("sas", "?sv=2025-01-05&sig=old")) as b:
        b.uploads_as("sas old")
        write("sas", "sv=2025-01-05&sig=new")
        b.uploads_as("sas new")


def case_azure_workload_identity():
    with Broker("azure", workload_identity("pod"), ambientCredentials="true") as b:
        b.uploads_as("Bearer workload-pod")


def case_a_rejected_azure_identity_is_named():
    with Broker("azure", workload_identity("revoked"), ambientCredentials="true") as b:
        b.logs("An Azure token cannot be obtained")
        b.logs("Untrusted")


def case_azure_managed_identity_of_a_virtual_machine():
    with Broker("azure", ambientCredentials="true") as b:
        b.uploads_as("Bearer managed-system")


def case_azure_user_assigned_identity_of_a_container_app():
    variables = {"IDENTITY_ENDPOINT": f"{http}/app-service", "IDENTITY_HEADER": "secret", "AZURE_CLIENT_ID": CLIENT}
    with Broker("azure", variables, ambientCredentials="true") as b:
        b.uploads_as(f"Bearer managed-{CLIENT}")


def run(names):
    failed = 0
    for name in names:
        Cloud.session_seconds = 3600
        try:
            globals()[f"case_{name}"]()
            print(f"ok   {name}", flush=True)
        except AssertionError as error:
            failed += 1
            print(f"FAIL {name}: {error}", flush=True)
    print(f"{len(names) - failed} passed, {failed} failed, 0 skipped")
    return failed > 0


if __name__ == "__main__":
    isolate = ["unshare", "--map-root-user", "--net"]
    if sys.argv[1] != "--isolated":
        missing = [tool for tool in ["unshare", "ip", "openssl", "curl"] if not shutil.which(tool)]
        if missing and os.environ.get("CI"):
            sys.exit(f"FAIL credentials: {missing[0]} is missing")
        if missing or subprocess.run([*isolate, "true"], check=False).returncode:
            print("skip credentials: needs network namespaces, ip, openssl and curl\n0 passed, 0 failed, 1 skipped")
            sys.exit()
        os.execvp("unshare", [*isolate, sys.executable, __file__, "--isolated", *sys.argv[1:]])

    assert not subprocess.check_output(["ip", "route"]), "not isolated"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    broker = Path(sys.argv[2]).resolve()
    with tempfile.TemporaryDirectory(prefix="raftlog-credentials-") as folder:
        work = Path(folder)
        issue = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mock -addext subjectAltName=IP:127.0.0.1 -out ca.pem -keyout key.pem"
        subprocess.run(issue.split(), cwd=work, check=True, stderr=subprocess.DEVNULL)
        http, https = listen(), listen((work / "ca.pem", work / "key.pem"))
        sys.exit(run(sys.argv[3:] or [name.removeprefix("case_") for name in globals() if name.startswith("case_")]))
