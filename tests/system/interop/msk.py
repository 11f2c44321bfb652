#!/usr/bin/env python3
"""Imitates the IAM authentication of Amazon MSK in front of a plaintext broker; see msk.sh. botocore checks the signature.

    /usr/bin/python3 tests/system/interop/msk.py PORT BROKER_PORT REGION ACCESS_KEY SECRET_KEY
"""
import asyncio
import base64
import struct
import sys
from urllib.parse import parse_qsl, urlsplit

from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE, SASL_AUTHENTICATION_FAILED = 17, 18, 36, 58
port, broker_port, region, access_key, secret_key = sys.argv[1:]


def is_signed(token):
    url = urlsplit(base64.urlsafe_b64decode(token + b"=" * (-len(token) % 4)).decode())
    query = dict(parse_qsl(url.query))
    signature = query.pop("X-Amz-Signature")
    del query["User-Agent"]
    request = AWSRequest("GET", f"https://kafka.{region}.amazonaws.com/", params=query)
    request.context["timestamp"] = query["X-Amz-Date"]
    signer = SigV4QueryAuth(Credentials(access_key, secret_key), "kafka-cluster", region)
    expected = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
    return query["Action"] == "kafka-cluster:Connect" and signature == expected


async def read_frame(reader):
    return await reader.readexactly(struct.unpack(">i", await reader.readexactly(4))[0])


def write_frame(writer, frame):
    writer.write(struct.pack(">i", len(frame)) + frame)


async def relay(reader, writer):
    while chunk := await reader.read(1 << 16):
        writer.write(chunk)
    writer.close()


async def serve(from_client, to_client):
    from_broker, to_broker = await asyncio.open_connection("127.0.0.1", broker_port)
    request = await read_frame(from_client)
    assert struct.unpack(">h", request[:2]) == (API_VERSIONS,)
    write_frame(to_broker, request)
    write_frame(to_client, await read_frame(from_broker))

    request = await read_frame(from_client)
    assert struct.unpack(">h", request[:2]) == (SASL_HANDSHAKE,) and request.endswith(b"OAUTHBEARER")
    write_frame(to_client, request[4:8] + struct.pack(">hi", 0, 0))

    request = await read_frame(from_client)
    assert struct.unpack(">hh", request[:4]) == (SASL_AUTHENTICATE, 2)
    accepted = is_signed(request.split(b"auth=Bearer ")[1].split(b"\x01")[0])
    # The header's tags, the error, no message, no token, no session lifetime, and the body's tags.
    write_frame(to_client, request[4:8] + struct.pack(">bhbbqb", 0, 0 if accepted else SASL_AUTHENTICATION_FAILED, 0, 1, 0, 0))
    if accepted:
        await asyncio.gather(relay(from_client, to_broker), relay(from_broker, to_client))
    to_client.close()


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", port)
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
