import { expect, test } from "bun:test";
import { HEAD_BYTES_MAX, ResponseParser } from "./response_parser.ts";

function parse(text: string, step: number, isHead = false) {
  const parser = new ResponseParser(isHead);
  let body = "";
  for (let at = 0; at < text.length; at += step) {
    body += Buffer.from(parser.read(Buffer.from(text.slice(at, at + step), "latin1"))).toString("latin1");
  }
  const { head, isDone, keepsAlive, endsByClose } = parser;
  return { ...head, body, isDone, keepsAlive, endsByClose };
}

const OK = "HTTP/1.1 200 OK\r\n";
const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;

test.each([
  [`${OK}Content-Length: 2\r\n\r\nhi`, {
    headers: ["content-length", "2"],
    body: "hi",
    isDone: true,
    keepsAlive: true,
  }],
  [`${CHUNKED}2;a=b\r\nhi\r\nA\r\n0123456789\r\n0\r\nX: y\r\n\r\n`, {
    headers: [],
    body: "hi0123456789",
    isDone: true,
  }],
  [`HTTP/1.1 103 Hints\r\nLink: a\r\n\r\nHTTP/1.1 100 Go\r\n\r\nHTTP/1.1 204\r\n\r\n`, {
    status: 204,
    headers: [],
    isDone: true,
  }],
  ["HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n", { status: 304, body: "", isDone: true }],
  ["HTTP/1.0 200 OK\nA: b\n\nrest", { headers: ["a", "b"], body: "rest", endsByClose: true, keepsAlive: false }],
  [`${OK}Connection: close, X-Hop\r\nX-Hop: 1\r\nKeep-Alive: 5\r\n\r\n`, { headers: [], keepsAlive: false }],
  [`${OK}Set-Cookie: a\r\nSet-Cookie:b \r\nE:\r\nN: \xc3\xa0\r\n\r\n`, {
    headers: ["set-cookie", "a", "set-cookie", "b", "e", "", "n", "\xc3\xa0"],
  }],
])("%j is read alike in pieces of any size", (text, expected) => {
  for (let step = 1; step <= text.length; step++) expect(parse(text, step)).toMatchObject(expected);
});

test("the response to HEAD ends with its head", () => {
  expect(parse(`${OK}Content-Length: 5\r\n\r\n`, 100, true)).toMatchObject({ isDone: true, keepsAlive: true });
});

test.each([
  ["-ERR unknown command\r\n", "it begins with"],
  ["\0\0\0\x04\0\0\0\0\0", "[cell.ports]"],
  ["\0\0\x0a\x07\0\0\0\0\0\n\n", "[cell.ports]"],
  [`${OK}no colon\r\n\r\n`, "it has the header"],
  [`${OK}A: b\rc\r\n\r\n`, "it has the header"],
  [`${OK}Content-Length: 1\r\nContent-Length: 2\r\n\r\n`, "content-length"],
  [`${OK}Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n`, "both"],
  [`${CHUNKED}x\r\n`, "the size of a chunk"],
  [`${CHUNKED}1\r\nab\r\n`, "longer than its size"],
])("%j is refused", (text, reason) => {
  expect(() => parse(text, 1000)).toThrow(reason);
});

test("a head without an end is refused", () => {
  expect(() => parse(`${OK}A: ${"a".repeat(HEAD_BYTES_MAX)}`, 65536)).toThrow("more than");
});
