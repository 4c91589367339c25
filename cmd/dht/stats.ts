import { formatSize } from "../../lib/base/mod.ts";
import type { Bar, SocketStats, Stats } from "../../lib/dht/role_api.ts";
import { type AnyCommand, createSubcommand, type Program } from "../command/command.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { bootstrapOption, withDht } from "./open_dht.ts";

const BAR_WIDTH = 30;

/** `cell dht stats` */
export function statsCommand(program: Program): AnyCommand {
  return createSubcommand("stats", "show this node's statistics", {
    description: "Show this node of the DHT: its tables, what it holds, its traffic, and how its lookups went.",
    examples: [
      ["cell dht stats", "with histograms of hops and times"],
      ["cell dht stats --json | jq .nodes", "0 while it is alone"],
    ],
  })
    .addOption(bootstrapOption())
    .option("--json", "print one object")
    .action(async ({ bootstrap, json }) => {
      const stats = await withDht(program, bootstrap, (dht) => dht.stats());
      if (json) return await printJson(stats);
      await printLines(statsLines(stats));
    });
}

function statsLines(
  { key, is_read_only, sockets, mapping, relays, nodes, items, peers, published, traffic, lookups }: Stats,
): string[] {
  const { packets_in, packets_out, bytes_in, bytes_out, served, refused, malformed, limited, banned, timeouts } =
    traffic;
  return [
    `key       ${key}`,
    ...sockets.flatMap(socketLines),
    ...mapping === undefined ? [] : [`mapped    ${mapping}`],
    ...relays.length === 0 ? [] : [`relays    ${relays.join(" ")}`],
    `nodes     ${nodes}${is_read_only ? "; this one is read-only" : ""}`,
    `holds     ${items} items, ${peers} peers; republishes ${published} of its own`,
    `packets   ${packets_in} in (${formatSize(bytes_in)}), ${packets_out} out (${formatSize(bytes_out)})`,
    `queries   ${served} answered, ${refused} of them refused; ${timeouts} of its own timed out`,
    `dropped   ${malformed} malformed or late, ${limited} over the limit; ${banned} senders banned`,
    `lookups   ${lookups.count}`,
    ...histogram("hops", lookups.hops, (bound) => `${bound}`),
    ...histogram("times", lookups.times_ms, (bound) => `<= ${bound} ms`),
  ];
}

function socketLines({ id, listen, address, udp, buckets }: SocketStats): string[] {
  return [
    `socket    ${listen} (${udp})${address === undefined ? "" : `, seen at ${address}`}`,
    `  id      ${id}`,
    `  buckets ${buckets.join(" ")}`,
  ];
}

/** Formats a histogram, without the empty bars at either end. */
function histogram(title: string, bars: readonly Bar[], labelOf: (bound: number) => string): string[] {
  const isUsed = ({ count }: Bar): boolean => count > 0;
  const most = Math.max(...bars.map(({ count }) => count));
  return bars.slice(bars.findIndex(isUsed), bars.findLastIndex(isUsed) + 1).map(({ up_to, count }, at) => {
    const label = (up_to === undefined ? "more" : labelOf(up_to)).padStart(11);
    return `  ${(at === 0 ? title : "").padEnd(6)}${label}  ${
      "#".repeat(Math.ceil(BAR_WIDTH * count / most))
    } ${count}`;
  });
}
