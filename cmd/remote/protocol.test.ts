import { expect, spyOn, test } from "bun:test";
import { KIB, MIB } from "../../lib/base/mod.ts";
import { createClient, createServer } from "../../lib/rpc/mod.ts";
import { handlersOf, serveBytes } from "../../lib/service/people/mod.ts";
import { clientLink, SERVER_COMMAND, SESSION_SCHEMA } from "./protocol.ts";

const PIECE = new Uint8Array(64 * KIB);
const PIECES_TAKEN = 64;

/** Takes some pieces of an endless stream through a session, and returns how many bytes its sender has got ahead. */
async function bytesAhead(direction: string, pieceMs: number): Promise<number> {
  let nowMs = 0;
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMs);
  let sent = 0;
  async function* endless(): AsyncGenerator<Uint8Array> {
    for (;; sent++) yield PIECE;
  }
  const ahead = Promise.withResolvers<number>();
  async function take(pieces: AsyncIterable<unknown>): Promise<void> {
    const iterator = pieces[Symbol.asyncIterator]();
    for (let taken = 0; taken < PIECES_TAKEN; taken++, nowMs += pieceMs) await iterator.next();
    // The sender has used its credit when a round trip brings no further piece.
    for (let before = -1; before !== sent;) {
      before = sent;
      await session.call("heartbeat", []);
    }
    ahead.resolve((sent - PIECES_TAKEN) * PIECE.length);
  }
  const handlers = handlersOf({
    ...Object.fromEntries(Object.keys(SESSION_SCHEMA.methods).map((name) => [name, () => {}])),
    async *gatewayConnection(input: AsyncIterable<Uint8Array>) {
      if (direction === "download") yield* endless();
      else await take(input);
    },
  });
  const server = createServer({ schema: SESSION_SCHEMA, instance: SERVER_COMMAND, handlers });
  const link = clientLink("host", SERVER_COMMAND, (outgoing) => serveBytes(server, outgoing));
  const session = createClient(link, { schema: SESSION_SCHEMA, service: "host" });
  const output = session.stream("gatewayConnection", [direction === "download" ? [] : endless()]);
  await (direction === "download" ? take(output) : output.next());
  await output.return();
  await session.close();
  return await ahead.promise;
}

test.each(["download", "upload"])(
  "the %s of a stream has megabytes in flight on a fast line, and little on a slow one",
  async (way) => {
    const fastBytes = await bytesAhead(way, 8);
    expect(fastBytes).toBeGreaterThan(1.5 * MIB);
    expect(fastBytes).toBeLessThanOrEqual(2 * MIB + PIECE.length);
    expect(await bytesAhead(way, 500)).toBeLessThanOrEqual(256 * KIB + PIECE.length);
  },
);
