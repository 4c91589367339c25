"""POST /tickets/ID stores a ticket in PostgreSQL. GET /tickets/PREFIX lists the ids that begin so."""

import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from pg8000.native import Connection, Error

idle: list[Connection] = []


def connect() -> Connection:
    connection = Connection("postgres", host=os.environ["DB_HOST"], password=os.environ["DB_PASSWORD"], timeout=60)
    connection.run("CREATE TABLE IF NOT EXISTS tickets (id text PRIMARY KEY)")
    return connection


def query(sql: str, **values: str) -> list[list[str]]:
    """Like most pools, this replaces a connection that has broken. It does not retry with a new one that fails."""
    try:
        connection = idle.pop()
        rows = connection.run(sql, **values)
    except (IndexError, Error, OSError):
        connection = connect()
        rows = connection.run(sql, **values)
    if len(idle) < 4:
        idle.append(connection)
    else:
        connection.close()
    return rows or []


class Tickets(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"]))
        self.answer_with("INSERT INTO tickets VALUES (:id) ON CONFLICT DO NOTHING")

    def do_GET(self) -> None:
        self.answer_with("SELECT id FROM tickets WHERE starts_with(id, :id)")

    def answer_with(self, sql: str) -> None:
        try:
            status, body = 200, json.dumps(query(sql, id=self.path.removeprefix("/tickets/")))
        except (Error, OSError) as error:
            status, body = 500, repr(error)
        self.send_response(status)
        self.send_header("content-length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())


ThreadingHTTPServer(("", 8000), Tickets).serve_forever()
