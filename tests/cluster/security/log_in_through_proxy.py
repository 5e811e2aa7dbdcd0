"""Logs in through a proxy, with a header that claims a private address, and prints "accepted" or "refused".

Arguments: http or websocket, the proxy's address, the user and the password. The proxy serves HTTP on port 80, and Bolt
over WebSocket on port 81."""

import base64
import http.client
import socket
import sys

protocol, proxy, user, password = sys.argv[1:]
CLAIM = {"X-Forwarded-For": "10.9.9.9"}


def over_http():
    connection = http.client.HTTPConnection(proxy, 80, timeout=30)
    login = {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}
    connection.request("POST", "/db/neo4j/query/v2", '{"statement": "RETURN 1"}', CLAIM | login)
    return {202: True, 401: False}[connection.getresponse().status]


def packed(text):
    return b"\xd0" + bytes([len(text)]) + text.encode()


def over_websocket():
    headers = CLAIM | {
        "Host": proxy,
        "Upgrade": "websocket",
        "Connection": "Upgrade",
        "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode(),
        "Sec-WebSocket-Version": "13",
    }
    with socket.create_connection((proxy, 81), timeout=30) as connection, connection.makefile("rb") as answers:
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        connection.sendall(f"GET / HTTP/1.1\r\n{lines}\r\n".encode())
        while answers.readline().strip():
            pass

        def ask(payload):
            """Sends one binary frame with an empty mask, and returns the beginning of the answer."""
            connection.sendall(bytes([0x82, 0x80 | len(payload)]) + bytes(4) + payload)
            length = answers.read(2)[1]
            return answers.read(int.from_bytes(answers.read(2)) if length == 126 else length)

        ask(bytes.fromhex("6060b017 00000404") + bytes(12))  # the handshake of Bolt 4.4
        entries = ["user_agent", "test", "scheme", "basic", "principal", user, "credentials", password]
        hello = b"\xb1\x01\xa4" + b"".join(map(packed, entries))
        return {0x70: True, 0x7F: False}[ask(len(hello).to_bytes(2) + hello + bytes(2))[3]]


print("accepted" if (over_http() if protocol == "http" else over_websocket()) else "refused")
