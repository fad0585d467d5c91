"""A store over HTTP. With an argument, it forgets each fifth write."""

import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

values, writes = {}, []


class Handler(BaseHTTPRequestHandler):
    def answer(self, **body):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_PUT(self):
        writes.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        if len(writes) % 4 == 0:
            return self.answer(error="busy")
        if len(sys.argv) == 1 or len(writes) % 5:
            values[self.path] = writes[-1]["value"]
        return self.answer(error=None)

    def do_GET(self):
        self.answer(value=values.get(self.path))


HTTPServer(("localhost", 8000), Handler).serve_forever()
