#!/usr/bin/env python3
"""An OAuth token issuer on a free local port, for the OAUTHBEARER suite.

    /usr/bin/python3 tests/system/interop/issuer.py FOLDER

Writes its address to FOLDER/address. POST /token/FLAW issues a token to any client (RFC 6749 §4.4), with the client
id as its subject. FLAW selects the token's defect: expired, issuer, audience, key, unsigned or nothing.
GET /keys returns the JWK set. Keys are generated with openssl.
"""
import base64
import http.server
import json
import os
import subprocess
import sys
import time
import urllib.parse

folder = sys.argv[1]


def encode(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def new_key(name):
    path = os.path.join(folder, name)
    subprocess.run(["openssl", "genrsa", "-out", path, "2048"], check=True, capture_output=True)
    return path


own, other = new_key("own.pem"), new_key("other.pem")


def keys():
    shown = subprocess.run(["openssl", "rsa", "-in", own, "-noout", "-modulus"], check=True, capture_output=True, text=True).stdout
    modulus = bytes.fromhex(shown.strip().split("=")[1])
    return {"keys": [{"kty": "RSA", "use": "sig", "alg": "RS256", "kid": "own", "n": encode(modulus), "e": "AQAB"}]}


def token(user, wrong):
    now = int(time.time())
    claims = {
        "iss": "https://other.test" if wrong == "issuer" else "https://issuer.test",
        "aud": "other" if wrong == "audience" else "raftlog",
        "sub": user,
        "iat": now - 4000,
        "exp": now - 400 if wrong == "expired" else now + 600,
    }
    header = {"alg": "none"} if wrong == "unsigned" else {"alg": "RS256", "kid": "own"}
    unsigned = ".".join(encode(json.dumps(part).encode()) for part in (header, claims))
    if wrong == "unsigned":
        return unsigned + "."
    key = other if wrong == "key" else own
    signed = subprocess.run(["openssl", "dgst", "-sha256", "-sign", key], input=unsigned.encode(), check=True, capture_output=True)
    return unsigned + "." + encode(signed.stdout)


class Issuer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(keys())

    def do_POST(self):
        form = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        scheme, _, login = self.headers.get("Authorization", "").partition(" ")
        user = base64.b64decode(login).decode().split(":")[0] if scheme == "Basic" else form["client_id"][0]
        self.answer({"access_token": token(user, os.path.basename(self.path)), "token_type": "Bearer", "expires_in": 600})

    def answer(self, value):
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


http.server.ThreadingHTTPServer.request_queue_size = 128  # all clients connect at once
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Issuer)
with open(os.path.join(folder, "address.new"), "w", encoding="ascii") as file:
    file.write(f"http://127.0.0.1:{server.server_port}")
os.rename(os.path.join(folder, "address.new"), os.path.join(folder, "address"))
server.serve_forever()
