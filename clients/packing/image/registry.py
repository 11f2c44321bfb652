"""Serves one layer as the image base:latest, on a free loopback port, and prints the port. Exits with its parent process.

    registry.py TAR ARCHITECTURE
"""
import gzip
import hashlib
import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

DOCKER = "application/vnd.docker."
MANIFEST = DOCKER + "distribution.manifest.v2+json"
served = {"/v2/": ("application/json", b"{}")}


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def blob(media_type, content):
    served["/v2/base/blobs/" + digest(content)] = (media_type, content)
    return {"mediaType": media_type, "size": len(content), "digest": digest(content)}


class Registry(BaseHTTPRequestHandler):
    # The SDK tries TLS first, and would hang while the server waits for an HTTP request line.
    def handle(self):
        if self.rfile.peek(1).startswith(b"G"):
            super().handle()

    def do_GET(self):
        if self.path not in served:
            self.send_error(404)
            return
        media_type, content = served[self.path]
        self.send_response(200)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", digest(content))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        pass


layer = Path(sys.argv[1]).read_bytes()
config = {
    "os": "linux",
    "architecture": sys.argv[2],
    # The SDK has no property for volumes.
    "config": {"Volumes": {"/var/lib/raftlog": {}}},
    "rootfs": {"type": "layers", "diff_ids": [digest(layer)]},
    "history": [{"created_by": "clients/packing/image/base.sh"}],
}
manifest = {
    "schemaVersion": 2,
    "mediaType": MANIFEST,
    "config": blob(DOCKER + "container.image.v1+json", json.dumps(config).encode()),
    "layers": [blob(DOCKER + "image.rootfs.diff.tar.gzip", gzip.compress(layer, compresslevel=6, mtime=0))],
}
served["/v2/base/manifests/latest"] = (MANIFEST, json.dumps(manifest).encode())

parent = os.getppid()
with HTTPServer(("127.0.0.1", 0), Registry) as server:
    server.timeout = 0.5
    print(server.server_port, flush=True)
    while os.getppid() == parent:
        server.handle_request()
