import { join } from "node:path";
import { CellError } from "../../../lib/base/mod.ts";
import {
  decodeKrpc,
  encodeQuery,
  itemFields,
  randomBinary,
  stringAt,
  targetOf,
  toBinary,
} from "../../../lib/dht/core/mod.ts";
import { CRYPTOGRAPHY, signItem } from "../../../lib/dht/network/item_signing.ts";
import type { Stats } from "../../../lib/dht/mod.ts";
import { createKeyPair } from "../../../lib/net/identity/mod.ts";
import {
  type Case,
  type CaseContext,
  compare,
  type Measurement,
  PEERS_DIRECTORY,
  takeTurns,
  type Target,
} from "../../harness/mod.ts";
import { readOwnCosts } from "../read_process_costs.ts";
import { type MakeQuery, QueryLoad } from "./query_load.ts";

const ROUNDS = { warmUps: 3, rounds: 7 };
const FINDS = 20_000;
const PUTS = 2_000;
const AUTHORS = 16;
const VALUE = `100:${"v".repeat(100)}`;
const PEER = "bittorrent-dht";

/** The queries that one node answers in a second, beside bittorrent-dht under Node. Linux only. */
export const dhtServe: Case = {
  name: "dht-serve",
  summary: "find_node and signed puts that one node answers in a second, beside bittorrent-dht",
  needsBinary: true,
  async measure(context) {
    if (process.platform !== "linux") return [];
    const peer = context.resources.start(["node", join(PEERS_DIRECTORY, "bittorrent_dht.mjs")]);
    const node = await startNode(context);
    using ours = await QueryLoad.open(node.port);
    using theirs = await QueryLoad.open((await peer.answer() as { port: number }).port);
    const finds = Array.from({ length: FINDS }, (): MakeQuery => {
      const target = randomBinary(20, Math.random);
      return (id) => encodeQuery("aa", "find_node", { id, target });
    });
    const ourFinds = ours.prepare(finds);
    const theirFinds = theirs.prepare(finds);
    context.progress("find_node");
    const found = await takeTurns(ROUNDS, {
      ours: () => round(node.pid, ours, ourFinds),
      theirs: () => round(peer.pid, theirs, theirFinds),
    });
    context.progress("signed puts");
    const authors = Array.from({ length: AUTHORS }, createKeyPair);
    let seq = 0;
    // Every put is a new version, so each signature has to be verified.
    const puts = async (pid: number, load: QueryLoad): Promise<Round> => {
      seq++;
      const items = Array.from(
        { length: PUTS },
        (_, index) => signItem(authors[index % AUTHORS]!, `${index}`, seq, VALUE),
      );
      const tokens: (string | undefined)[] = [];
      const gets = items.map((item): MakeQuery => (id) =>
        encodeQuery("aa", "get", { id, target: targetOf(item, CRYPTOGRAPHY) })
      );
      await load.run(load.prepare(gets), (index, answer) => {
        const reply = decodeKrpc(toBinary(answer));
        tokens[index] = reply?.kind === "reply" ? stringAt(reply.values, "token") : undefined;
      });
      return await round(
        pid,
        load,
        load.prepare(
          items.map((item, index) => (id) =>
            encodeQuery("aa", "put", { id, token: tokens[index], salt: item.salt, ...itemFields(item) })
          ),
        ),
      );
    };
    const put = await takeTurns(ROUNDS, { ours: () => puts(node.pid, ours), theirs: () => puts(peer.pid, theirs) });
    return [
      ...figures("find_node", found, { valueMin: 20_000, ratioMin: 5 }),
      ...figures("signed puts", put, { valueMin: 10_000, ratioMin: 2 }),
    ];
  },
};

/** The processor time is the node's alone, so it also holds where the load or other programs slow the round. */
interface Round {
  readonly perSecond: number;
  readonly cpuMicros: number;
}

async function round(pid: number, load: QueryLoad, packets: readonly Uint8Array[]): Promise<Round> {
  const beforeMs = readOwnCosts(pid).cpuMs;
  const perSecond = await load.run(packets);
  return { perSecond, cpuMicros: 1_000 * (readOwnCosts(pid).cpuMs - beforeMs) / packets.length };
}

function figures(metric: string, { ours, theirs }: Record<"ours" | "theirs", Round[]>, target: Target): Measurement[] {
  const of = (name: keyof Round) => ({ ours: ours.map((one) => one[name]), reference: theirs.map((one) => one[name]) });
  return [
    compare(of("perSecond"), { metric, unit: "1/s", reference: PEER, target }),
    compare(of("cpuMicros"), { metric: `${metric}, CPU each`, unit: "us", reference: PEER }),
  ];
}

/** Starts `cell dht`. */
async function startNode({ resources, binary }: CaseContext): Promise<{ pid: number; port: number }> {
  const env = { CELL_HOME: join(resources.temporaryDirectory(), "home") };
  const node = resources.start([binary, "dht", "--host", "127.0.0.1", "--port", "0"], { env });
  for (let attempt = 0; attempt < 100; attempt++) {
    node.assertRunning();
    const { success, stdout } = Bun.spawnSync([binary, "dht", "stats", "--json"], { env });
    if (success) {
      return { pid: node.pid, port: Number((JSON.parse(stdout.toString()) as Stats).sockets[0]!.listen.split(":")[1]) };
    }
    await Bun.sleep(50);
  }
  throw new CellError("INTERNAL", "cell dht has not started");
}
