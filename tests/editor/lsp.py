"""A small client of the Language Server Protocol, which edits one file in rust-analyzer."""

import json
import queue
import subprocess
import threading

# It bounds a hang. The first answer waits for cargo to build the macro.
PATIENCE_SECONDS = 900
# "Content modified" and "server cancelled": the server asks for the request again.
REPEAT = (-32801, -32802)


class Refused(Exception):
    """The server has answered a request with an error."""


class Editor:
    def __init__(self, root, file):
        self.uri = file.as_uri()
        self.text = file.read_text()
        self.version = 1
        self.last_id = 0
        self.messages = queue.Queue()

        self.server = subprocess.Popen(["rust-analyzer"], cwd=root, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        threading.Thread(target=self._read, daemon=True).start()

        capabilities = {
            "experimental": {"serverStatusNotification": True},
            "workspace": {"workspaceEdit": {"documentChanges": True}},
            "general": {"positionEncodings": ["utf-32"]},
            "textDocument": {
                "hover": {"contentFormat": ["markdown"]},
                "diagnostic": {},
                "codeAction": {"codeActionLiteralSupport": {"codeActionKind": {"valueSet": ["quickfix"]}}},
            },
        }
        # The first two only save time. The tests run `cargo check` themselves.
        options = {
            "checkOnSave": False,
            "cachePriming": {"enable": False},
            "diagnostics": {"experimental": {"enable": True}},
        }
        self._request(
            "initialize", {"rootUri": root.as_uri(), "capabilities": capabilities, "initializationOptions": options}
        )
        self._notify("initialized", {})

        status = self._wait(lambda it: it.get("method") == "experimental/serverStatus" and it["params"]["quiescent"])
        assert status["params"]["health"] == "ok", status

        document = {"uri": self.uri, "languageId": "rust", "version": self.version, "text": self.text}
        self._notify("textDocument/didOpen", {"textDocument": document})

    def close(self):
        self.server.kill()
        self.server.wait()
        self.server.stdin.close()

    def edit(self, text):
        """Replaces the file's text, without saving it. Returns the position of the cursor, which is written as `$0`."""
        before, _, after = text.partition("$0")

        if before + after != self.text:
            self.text = before + after
            self.version += 1
            document = {"uri": self.uri, "version": self.version}
            self._notify("textDocument/didChange", {"textDocument": document, "contentChanges": [{"text": self.text}]})

        return {"line": before.count("\n"), "character": len(before.rpartition("\n")[2])}

    def hover(self, text):
        answer = self._at("hover", text)
        return answer["contents"]["value"] if answer else ""

    def completions(self, text):
        """Returns each item by its label."""
        answer = self._at("completion", text) or {"items": []}
        return {item["label"]: item for item in answer["items"]}

    def definitions(self, text):
        return self._lines(self._at("definition", text))

    def files_of_definitions(self, text):
        return {location["uri"] for location in self._at("definition", text) or []}

    def implementations(self, text):
        return self._lines(self._at("implementation", text))

    def references(self, text):
        return self._lines(self._at("references", text, context={"includeDeclaration": True}))

    def renamed(self, text, name):
        """Returns the file's text after a rename."""
        (change,) = self._at("rename", text, newName=name)["documentChanges"]
        assert change["textDocument"]["uri"] == self.uri, change
        return self.applied(change["edits"])

    def actions(self, text):
        """Returns each code action by its title."""
        cursor = self.edit(text)
        params = {"range": {"start": cursor, "end": cursor}, "context": {"diagnostics": []}}
        answer = self._request("textDocument/codeAction", {"textDocument": {"uri": self.uri}, **params})
        return {action["title"]: action for action in answer or []}

    def errors(self, text):
        """Returns the line and the message of each error."""
        self.edit(text)
        items = self._request("textDocument/diagnostic", {"textDocument": {"uri": self.uri}})["items"]
        return {(item["range"]["start"]["line"], item["message"]) for item in items if item["severity"] == 1}

    def applied(self, edits):
        """Returns the file's text with these edits."""
        lines = self.text.splitlines(keepends=True)

        def offset(position):
            return len("".join(lines[: position["line"]])) + position["character"]

        text = self.text
        spans = [(offset(edit["range"]["start"]), offset(edit["range"]["end"]), edit["newText"]) for edit in edits]
        for start, end, new in sorted(spans, reverse=True):
            text = text[:start] + new + text[end:]
        return text

    def _lines(self, locations):
        """Returns the text of each line of this file that has one of the locations."""
        lines = self.text.splitlines()
        return {lines[it["range"]["start"]["line"]].strip() for it in locations or [] if it["uri"] == self.uri}

    def _at(self, method, text, **params):
        position = self.edit(text)
        return self._request(
            f"textDocument/{method}", {"textDocument": {"uri": self.uri}, "position": position, **params}
        )

    def _request(self, method, params):
        while True:
            self.last_id += 1
            self._send({"id": self.last_id, "method": method, "params": params})
            answer = self._wait(lambda it: it.get("id") == self.last_id and "method" not in it)

            if "error" not in answer:
                return answer["result"]
            if answer["error"]["code"] not in REPEAT:
                raise Refused(answer["error"]["message"])

    def _notify(self, method, params):
        self._send({"method": method, "params": params})

    def _send(self, message):
        body = json.dumps({"jsonrpc": "2.0", **message}).encode()
        self.server.stdin.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        self.server.stdin.flush()

    def _wait(self, is_awaited):
        while True:
            message = self.messages.get(timeout=PATIENCE_SECONDS)
            assert message, "rust-analyzer has ended"

            if is_awaited(message):
                return message
            if "method" in message and "id" in message:
                self._send({"id": message["id"], "result": None})

    def _read(self):
        with self.server.stdout as output:
            while header := output.readline():
                output.readline()
                self.messages.put(json.loads(output.read(int(header.split(b":")[1]))))
        self.messages.put(None)
