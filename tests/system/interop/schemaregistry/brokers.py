"""Broker processes with a schema registry, and an HTTP client for them."""
import contextlib
import http.client
import json
import socket
import subprocess
import tempfile
import time
from pathlib import Path


class Client:
    """One keep-alive connection. Not thread-safe."""

    def __init__(self, port):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def send(self, method, path, **body):
        """Returns the status and the JSON. The status is 0 if the broker is down."""
        try:
            self.connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
            response = self.connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            return 0, None

    def call(self, method, path, **body):
        """Retries while the broker or the registry is unavailable. Any other error fails."""
        deadline = time.monotonic() + 120
        while True:
            status, response = self.send(method, path, **body)
            if 0 < status < 300:
                return response
            assert (status in (0, 503) or response.get("error_code") == 50002) and time.monotonic() < deadline, (method, path, status, response)
            time.sleep(0.05)


class Broker:
    def __init__(self, executable, folder, node, ports):
        self.kafka, self.admin, self.registry, self.peer = ports
        self.executable, self.log, self.process = executable, Path(folder, f"{node}.log"), None
        self.settings = {
            "node.id": node, "node.dataDir": f"{folder}/{node}",
            "listeners.0.port": self.kafka, "admin.port": self.admin, "schemaRegistry.port": self.registry,
        }

    def start(self):
        arguments = [word for key, value in self.settings.items() for word in ("--set", f"{key}={value}")]
        with self.log.open("w") as log:
            self.process = subprocess.Popen([self.executable, *arguments], cwd=self.log.parent, stdout=log, stderr=log)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()


@contextlib.contextmanager
def cluster(executable, size):
    with contextlib.ExitStack() as stack:
        def reserve_port():
            # A bound socket that does not listen keeps the port for the broker through its restarts.
            holder = stack.enter_context(socket.socket())
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            holder.bind(("127.0.0.1", 0))
            return holder.getsockname()[1]

        folder = stack.enter_context(tempfile.TemporaryDirectory())
        brokers = [Broker(executable, folder, node + 1, [reserve_port() for _ in range(4)]) for node in range(size)]
        for broker in brokers:
            if size > 1:
                broker.settings["cluster.seeds"] = ",".join(f"{node + 1}@127.0.0.1:{each.peer}" for node, each in enumerate(brokers))
            stack.callback(broker.kill)
            broker.start()
        yield brokers
