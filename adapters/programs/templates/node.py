"""A node reads one JSON message in each line, and writes its own in the same way."""

import json
import sys

for message in map(json.loads, sys.stdin):
    request = message["body"]
    reply = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
    if "echo" in request:
        reply["echo"] = request["echo"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
