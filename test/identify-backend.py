"""An app's backend in Python: its sessions are cookies, and /api/me tells the account. It prints its port."""
import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

sessions = {
    "session=ann": {"user": 7, "name": "Änn", "space": 1, "email": "ann@acme.example"},
    "session=eve": {"user": 8, "name": "Eve", "space": 2},
    "session=broken": {"user": 9, "space": 1},
}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        account = sessions.get(self.headers.get("Cookie", ""))
        if self.headers.get("Cookie") == "session=echo":
            told = (self.headers.get(f"X-Forwarded-{name}", "") for name in ("Host", "Proto", "For"))
            account = {"user": 10, "name": " ".join(told), "space": None}
        self.send_response(200 if account else 401)
        self.end_headers()
        self.wfile.write(json.dumps(account).encode())

    def do_POST(self) -> None:
        sessions.pop(self.headers.get("Cookie", ""), None)
        self.send_response(204)
        self.end_headers()


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
