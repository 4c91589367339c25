import { expect, test } from "bun:test";
import { withStandInRole } from "./postgres_login.ts";

const SSL_REQUEST = Buffer.from("0000000804d2162f", "hex");

function startup(...fields: string[]): Buffer {
  const message = Buffer.from(`\0\0\0\0\0\x03\0\0${fields.join("\0")}\0\0`);
  message.writeUInt32BE(message.length);
  return message;
}

async function passed(bytes: Buffer, chunkBytes: number, user = "änn"): Promise<Buffer> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  return Buffer.concat(await Array.fromAsync(withStandInRole(chunks(), user)));
}

test.each([1, 7, 1000])("the user is replaced once, in chunks of %d bytes", async (size) => {
  const later = startup("user", "änn");
  expect(
    await passed(Buffer.concat([SSL_REQUEST, startup("options", "", "user", "änn", "database", "shop"), later]), size),
  )
    .toEqual(Buffer.concat([SSL_REQUEST, startup("options", "", "user", "cell_rotation", "database", "shop"), later]));
});

test("a login without a database keeps that of the user's name", async () => {
  expect(await passed(startup("user", "änn"), 1000)).toEqual(startup("user", "cell_rotation", "database", "änn"));
});

test.each([
  ["another user", startup("user", "bob", "database", "änn")],
  ["a request to cancel", Buffer.from("0000001004d2162e0000000100000002", "hex")],
  ["TLS", Buffer.concat([SSL_REQUEST, Buffer.from("16030100c8010000c40303", "hex")])],
  ["an endless length", Buffer.from("ffffffff0003000075", "hex")],
  ["half a message", startup("user", "änn").subarray(0, 11)],
])("%s passes unchanged", async (_, bytes) => {
  expect(await passed(bytes, 3)).toEqual(bytes);
});

test("a request for encryption goes on before the client sends more", async () => {
  async function* waiting(): AsyncGenerator<Uint8Array> {
    yield SSL_REQUEST;
    await new Promise(() => {});
  }
  expect((await withStandInRole(waiting(), "änn").next()).value).toEqual(SSL_REQUEST);
});
