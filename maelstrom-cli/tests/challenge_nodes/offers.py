#!/usr/bin/env python3
"""A broadcast that offers each value, and then confirms it.

With the argument `hasty`, it drops a confirmation that has overtaken its offer, which needs latency.
"""

import json
import sys

is_hasty = "hasty" in sys.argv
seen, offered, peers = set(), set(), []


def send(src, dest, body):
    print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)


for line in sys.stdin:
    request = json.loads(line)
    me, body = request["dest"], request["body"]
    reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")}

    if body["type"] == "init":
        peers = [node for node in body["node_ids"] if node != me]
    elif body["type"] == "broadcast":
        seen.add(body["message"])
        for peer in peers:
            send(me, peer, {"type": "offer", "message": body["message"]})
            send(me, peer, {"type": "confirm", "message": body["message"]})
    elif body["type"] == "offer":
        offered.add(body["message"])
    elif body["type"] == "confirm" and (body["message"] in offered or not is_hasty):
        seen.add(body["message"])
    elif body["type"] == "read":
        reply["messages"] = sorted(seen)

    if "msg_id" in body:
        send(me, request["src"], reply)
