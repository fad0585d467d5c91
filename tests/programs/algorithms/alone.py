"""A store that tells no other node about its writes. Its argument is its port."""

import http.server
import sys

data: dict[str, str] = {}


class Store(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        _, key, *value = self.path.split("/")
        if value:
            data[key] = value[0]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"ok" if value else data.get(key, "none").encode())


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Store).serve_forever()
