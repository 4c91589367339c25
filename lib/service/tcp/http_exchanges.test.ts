import { expect, test } from "bun:test";
import { MIB } from "../../base/mod.ts";
import { HttpExchanges, type RequestPiece } from "./http_exchanges.ts";

const REQUESTS = [
  ["GET /a HTTP/1.1\r\nContent-Length: 9\r\n\r\n", "\r\n\r\nGET /"],
  ["\r\nGET /b HTTP/1.1\r\nHost: b\r\n\r\n", ""],
  ["POST /c HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n", "4\r\n\r\n\r\n\r\n0\r\n\r\n"],
  ["POST /d HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: tcp\r\nContent-Length: 2\r\n\r\n", "{}"],
  ["GET /e HTTP/1.1\r\n\r\n", ""],
] as const;

function piecesOf(text: string, chunkBytes: number): AsyncGenerator<RequestPiece> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < text.length; at += chunkBytes) yield Buffer.from(text.slice(at, at + chunkBytes));
  }
  return new HttpExchanges().piecesOf(chunks());
}

test("heads and ends of requests are found, however the bytes arrive", async () => {
  const text = REQUESTS.flat().join("");
  for (let chunkBytes = 1; chunkBytes <= text.length; chunkBytes++) {
    const pieces = await Array.fromAsync(piecesOf(text, chunkBytes));
    expect(pieces.flatMap(({ head }) => head ?? [])).toEqual(REQUESTS.map(([head]) => head));
    expect(pieces.map(({ bytes, isLast }) => `${bytes}${isLast ? "|" : ""}`).join(""))
      .toBe(REQUESTS.map(([head, body]) => `${head}${body}|`).join(""));
  }
});

test.each([
  ["bytes that are not HTTP", "GET / HTTP/1.1\r\n\0 and so on", 3],
  ["the bytes of an endless head", `GET / HTTP/1.1\r\nA:${" ".repeat(2 * MIB)}`, MIB / 4],
])("%s pass unchanged", async (_, text, chunkBytes) => {
  const pieces = await Array.fromAsync(piecesOf(text, chunkBytes));
  expect(pieces.map(({ bytes }) => bytes).join("") === text).toBe(true);
});
