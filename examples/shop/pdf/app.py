"""Answers a POST of an order with its receipt as a PDF."""

import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def render(lines: list[str]) -> bytes:
    """One A6 page with these lines. The built-in font has only Western European letters."""
    shown = " ".join(f"<{line.encode('cp1252', 'replace').hex()}> '" for line in lines)
    text = f"BT /F 12 Tf 20 TL 36 240 Td {shown} ET"
    objects = [
        "<< /Type /Catalog /Pages 2 0 R >>",
        "<< /Type /Pages /Kids [3 0 R] /Count 1 >>",
        "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 420 298] /Contents 4 0 R /Resources << /Font << /F 5 0 R >> >> >>",
        f"<< /Length {len(text)} >>\nstream\n{text}\nendstream",
        "<< /Type /Font /Subtype /Type1 /BaseFont /Helvetica /Encoding /WinAnsiEncoding >>",
    ]
    size = len(objects) + 1
    body, index = "%PDF-1.4\n", f"xref\n0 {size}\n0000000000 65535 f \n"
    for number, content in enumerate(objects, 1):
        index += f"{len(body):010} 00000 n \n"
        body += f"{number} 0 obj\n{content}\nendobj\n"
    return f"{body}{index}trailer\n<< /Size {size} /Root 1 0 R >>\nstartxref\n{len(body)}\n%%EOF\n".encode()


class Receipts(BaseHTTPRequestHandler):
    # A new connection and its thread cost more than a receipt, so connections stay open.
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        pdf = render([
            f"Corner Shop: receipt {order['id']}",
            "",
            f"{order['title']}: €{order['cents'] / 100:.2f}",
            f"Thank you, {order['customer']}!",
        ])
        self.send_response(200)
        self.send_header("Content-Type", "application/pdf")
        self.send_header("Content-Length", str(len(pdf)))
        self.end_headers()
        self.wfile.write(pdf)


class Server(ThreadingHTTPServer):
    request_queue_size = 128  # with the default of 5, a burst of connections waits for seconds


if __name__ == "__main__":
    Server((os.environ["HOST"], int(os.environ["PORT"])), Receipts).serve_forever()
