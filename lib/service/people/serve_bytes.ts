import { MINUTE } from "../../base/mod.ts";
import { type Peer, tunnelLink } from "../../net/mod.ts";
import { type Handler, outsideCalls, type RpcServer } from "../../rpc/mod.ts";

/** How long a client may be silent. It answers nothing while it packs, which takes minutes for the largest package. */
export const PACKING_MS_MAX = 30 * MINUTE;

/**
 * Feeds the frames of `input` to `server`, and yields the bytes of its answers. ssh has authenticated the other end, so
 * by default it counts as a process of this user.
 */
export async function* serveBytes(
  server: RpcServer,
  input: AsyncIterable<Uint8Array>,
  peer: Peer = { kind: "process", uid: process.getuid!(), pid: 0 },
): AsyncGenerator<Uint8Array, void, void> {
  const output = Promise.withResolvers<AsyncIterable<Uint8Array>>();
  const { link } = outsideCalls(() =>
    tunnelLink(async function* (outgoing) {
      output.resolve(outgoing);
      yield* input;
    }, peer)
  );
  link.hasGrowingWindows = true;
  server.accept(link);
  try {
    yield* await output.promise;
  } finally {
    link.destroy();
  }
}

/** Wraps plain functions as RPC handlers. */
export function handlersOf(functions: Record<string, Handler["fn"]>): Record<string, Handler> {
  return Object.fromEntries(Object.entries(functions).map(([name, fn]) => [name, { fn }]));
}
