#!/usr/bin/env python3
"""Sends one GSSAPI token on two connections, and prints the error of the second; see kerberos.sh.

    /usr/bin/python3 tests/system/interop/kerberos_replay.py HOST:PORT
"""
import io
import socket
import struct
import sys

import gssapi
from kafka.protocol.admin import SaslAuthenticateRequest, SaslHandShakeRequest

host, port = sys.argv[1].split(":")
service = gssapi.Name(f"kafka@{host}", gssapi.NameType.hostbased_service)
token = gssapi.SecurityContext(name=service, usage="initiate").step()


def call(stream, request):
    frame = struct.pack(">hhih", request.API_KEY, request.API_VERSION, 0, 0) + request.encode()
    stream.write(struct.pack(">i", len(frame)) + frame)
    stream.flush()
    (size,) = struct.unpack(">i", stream.read(4))
    return request.RESPONSE_TYPE.decode(io.BytesIO(stream.read(size)[4:]))


def present():
    with socket.create_connection((host, int(port)), 30) as connection, connection.makefile("rwb") as stream:
        call(stream, SaslHandShakeRequest[1]("GSSAPI"))
        return call(stream, SaslAuthenticateRequest[0](token))


assert present().error_code == 0
print(present().error_message)
