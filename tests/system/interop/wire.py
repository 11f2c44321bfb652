"""Just enough of Kafka's protocol to send batches that no client library would build."""
import socket
import struct
import time


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def varint(number):
    number = (number << 1 ^ number >> 63) & (1 << 64) - 1
    out = b""
    while number > 127:
        out += bytes([number & 127 | 128])
        number >>= 7
    return out + bytes([number])


def field(value):
    return varint(-1) if value is None else varint(len(value)) + value


def record(index, key=b"k", value=b"v", later_ms=0):
    body = b"\0" + varint(later_ms) + varint(index) + field(key) + field(value) + varint(0)
    return varint(len(body)) + body


def batch(records, count=1, attributes=0, producer=(-1, -1, -1)):
    now = int(time.time() * 1000)
    tail = struct.pack(">hiqqqhii", attributes, count - 1, now, now, *producer, count) + records
    return struct.pack(">qiibI", 0, 9 + len(tail), -1, 2, crc32c(tail)) + tail


def text(value):
    return struct.pack(">h", -1) if value is None else struct.pack(">h", len(value)) + value.encode()


class Reader:
    """Reads a response field by field."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        values = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return values[0] if len(values) == 1 else values

    def text(self):
        length = self.take("h")
        if length < 0:
            return None
        self.at += length
        return self.data[self.at - length : self.at].decode()


def ask(bootstrap, api, version, body):
    """Sends one non-flexible request on a new connection and returns the response body."""
    host, port = bootstrap.rsplit(":", 1)
    message = struct.pack(">hhi", api, version, 1) + text("interop") + body
    with socket.create_connection((host, int(port)), 30) as connection:
        connection.sendall(struct.pack(">i", len(message)) + message)
        stream = connection.makefile("rb")
        (length,) = struct.unpack(">i", stream.read(4))
        answer = Reader(stream.read(length))
    answer.take("i")
    return answer


def create_topic(bootstrap, name, **configs):
    body = struct.pack(">i", 1) + text(name) + struct.pack(">ihii", 1, 1, 0, len(configs))
    for key, value in configs.items():
        body += text(key.replace("_", ".")) + text(value)
    answer = ask(bootstrap, 19, 2, body + struct.pack(">ib", 30000, 0))
    answer.take("ii")
    answer.text()
    error, message = answer.take("h"), answer.text()
    if error:
        raise AssertionError("%s: error %d, %s" % (name, error, message))


def produce(bootstrap, topic, records, version=8, transactional_id=None):
    """Returns the error code and, for version 8 or later, the message and the record errors as (index, text)."""
    body = text(transactional_id) + struct.pack(">hii", -1, 30000, 1) + text(topic) + struct.pack(">iii", 1, 0, len(records)) + records
    answer = ask(bootstrap, 0, version, body)
    answer.take("i")
    answer.text()
    answer.take("ii")
    error = answer.take("h")
    answer.take("qq" + ("q" if version >= 5 else ""))
    if version < 8:
        return error, None, []
    blamed = [(answer.take("i"), answer.text()) for _ in range(answer.take("i"))]
    return error, answer.text(), blamed


def delete_records(bootstrap, topic, before):
    body = struct.pack(">i", 1) + text(topic) + struct.pack(">iiqi", 1, 0, before, 30000)
    answer = ask(bootstrap, 21, 1, body)
    answer.take("ii")
    answer.text()
    answer.take("i")
    _, low, error = answer.take("iqh")
    return error, low
