"""HTTP requests to the servers of `wraft web serve` and `wraft web dev`."""

import http.client

FOREIGN_HOSTS = ("evil.example:8000", "localhost.evil.example", "127.0.0.1.example", "xlocalhost")
UPGRADE = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
    "Sec-WebSocket-Version": "13",
}


def ask(
    port: int, path: str, method: str = "GET", **headers: str
) -> tuple[http.client.HTTPResponse, bytes]:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    connection.request(method, path, headers={"Host": "wraft0.localhost", **headers})
    response = connection.getresponse()
    body = response.read()
    connection.close()
    return response, body
