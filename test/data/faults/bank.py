"""The bank of services.ts as a web application. Each request opens the database, and each transfer uploads a receipt."""
import json
import os
import sqlite3
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def transfer(db, bank, id, source, target, amount):
    os.makedirs(f"uploads/{bank}", exist_ok=True)
    path = f"uploads/{bank}/{id}"
    with open(path + ".part", "w") as file:
        file.write(f"{id}\n" * 1000)
    os.rename(path + ".part", path)
    db.execute("INSERT INTO transfers (bank, id, note) VALUES (?, ?, randomblob(500))", (bank, id))
    for account, change in (source, -amount), (target, amount):
        db.execute(
            "INSERT INTO accounts VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET balance = balance + excluded.balance",
            (bank, account, change),
        )
    return len(ledger(db, bank))


def ledger(db, bank):
    return [id for (id,) in db.execute("SELECT id FROM transfers WHERE bank = ? ORDER BY number", (bank,))]


def balances(db, bank):
    found = dict(db.execute("SELECT account, balance FROM accounts WHERE bank = ?", (bank,)))
    return [found.get(account, 0) for account in range(4)]


def write(db, bank, value):
    db.execute("REPLACE INTO registers VALUES (?, ?)", (bank, value))


def read(db, bank):
    return (db.execute("SELECT value FROM registers WHERE bank = ?", (bank,)).fetchone() or [0])[0]


def maintain(db, statement):
    db.executescript(statement)


METHODS = {method.__name__: method for method in (transfer, ledger, balances, write, read, maintain)}
# The requests take turns, so only Cell can cause "database is locked".
TURN = threading.Lock()


def run(method, arguments):
    with TURN, closing(sqlite3.connect("bank.db")) as db, db:
        return method(db, **arguments)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def do_POST(self):
        arguments = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            status, result = 200, run(METHODS[self.path.split("/")[-1]], arguments)
        except (sqlite3.Error, OSError) as error:
            status, result = 500, str(error)
        body = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


with open("schema.sql") as schema:
    run(maintain, {"statement": schema.read()})
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
