import { SECOND } from "../../lib/base/mod.ts";
import {
  bulkyCode,
  type Case,
  type CaseContext,
  ClusterHome,
  compare,
  freePort,
  installMs,
  interleave,
  publishCode,
} from "../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 9 };
const SIZE_BYTES = 2_000_000;
const SLOW_BYTES_PER_SECOND = 100_000;
const PIECE_BYTES = 4000;
/** The fast peer is farther away, so the slow one is the first to answer. */
const FAST_DELAY_MS = 10;

/** Two holders that the DHT names. Alone, the slow one would take 20 s. */
export const registryPeers: Case = {
  name: "registry-peers",
  summary: "`cell registry install` of 2 MB from a peer at 100 KB/s and a fast one, beside the fast one alone",
  needsBinary: true,
  async measure(context) {
    const author = await ClusterHome.up(context);
    const published = await publishCode(author, bulkyCode(SIZE_BYTES));
    const port = freePort();
    context.resources.start([context.binary, "registry", "serve", "--port", `${port}`], {
      env: { CELL_HOME: author.home },
    });
    await using fast = relay(port, FAST_DELAY_MS, Infinity);
    await using slow = relay(port, 0, SLOW_BYTES_PER_SECOND);
    const both = await nodeThatFinds(context, published, [fast.port!, slow.port!]);
    const alone = await nodeThatFinds(context, published, [fast.port!]);
    const holder = `peer 127.0.0.1:${fast.port}`;
    return [
      compare(await interleave(ROUNDS, () => installMs(both, holder), () => installMs(alone, holder)), {
        metric: "install 2 MB from a slow and a fast peer",
        unit: "ms",
        reference: "the fast peer alone",
        target: { ratioMax: 1.3 },
      }),
    ];
  },
};

/** A node in a DHT of two nodes, in which each of `ports` is announced as a holder. */
async function nodeThatFinds(
  context: CaseContext,
  { authority, package: sha256 }: { authority: string; package: string },
  ports: readonly number[],
): Promise<ClusterHome> {
  const nodes = [await ClusterHome.up(context), await ClusterHome.up(context)] as const;
  const dht = ["deploy", "dht", "--port", "0", "--limits", "none"];
  await nodes[0].cell(...dht);
  const { sockets: [{ listen }] } = JSON.parse(await nodes[0].cell("call", "dht", "stats"));
  await nodes[1].cell(...dht, "--bootstrap", listen);
  for (const [index, port] of ports.entries()) {
    for (const key of [authority, sha256]) await nodes[1 - index]!.cell("dht", "announce", key, `${port}`);
  }
  const found = JSON.parse(await nodes[0].cell("dht", "peers", sha256, "--json"));
  if (found.length !== ports.length) throw new Error(`expected ${ports.length} holders, found ${found}`);
  await nodes[0].cell("registry", "trust", "alice", authority);
  return nodes[0];
}

/** Passes requests on to a port, and the answers back at a rate. */
function relay(port: number, delayMs: number, bytesPerSecond: number) {
  return Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch({ url, signal }) {
      await Bun.sleep(delayMs);
      const response = await fetch(`http://127.0.0.1:${port}${new URL(url).pathname}`);
      if (bytesPerSecond === Infinity || !response.ok) return response;
      const bytes = await response.bytes();
      return new Response(async function* () {
        for (let at = 0; at < bytes.length && !signal.aborted; at += PIECE_BYTES) {
          if (at > 0) await Bun.sleep(PIECE_BYTES / bytesPerSecond * SECOND);
          yield bytes.subarray(at, at + PIECE_BYTES);
        }
      } as never);
    },
  });
}
