import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { assert, MIB, SECOND } from "../../../lib/base/mod.ts";
import type { Wan } from "../../../test/harness/mod.ts";
import { type Case, type CaseContext, condaProgram, type Measurement, runTool } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { DataCluster, LINE_BITS_PER_SECOND, startLine } from "./data_cluster.ts";

const FILE_BYTES = 200 * MIB;
const SHARE_MIN = 80;
/** The first host has no route to this address of the second one. */
const HIDDEN_ADDRESS = "192.168.7.2";
const NAT_COMMANDS = [
  ["ip", "addr", "add", `${HIDDEN_ADDRESS}/32`, "dev", "lo"],
  ["nft", "table ip nat { chain out { type nat hook postrouting priority 100; oifname site1 masquerade; }; }"],
];
const SOURCE = `import { renameSync } from "node:fs";
export function publish(): void { renameSync(".cache/upload", "upload"); }
`;

/** The time runs from the file's appearance on the owner until it is durable on the other node. */
export const LINE_CASES: readonly Case[] = [{
  name: "data-line",
  summary: "copying 200 MiB of random bytes at 30 ms and 100 Mbit/s, beside rsync",
  needsBinary: true,
  measure: (context) => measureLine(context, false),
}, {
  name: "data-tunnel",
  summary: "like data-line, but through a reverse tunnel to a node behind NAT",
  needsBinary: true,
  measure: (context) => measureLine(context, true),
}];

async function measureLine(context: CaseContext, hasNat: boolean): Promise<Measurement[]> {
  await using wan = await startLine(context);
  if (wan === undefined) return [];
  const cluster = await DataCluster.start(context, 0);
  await cluster.addNode(wan.hosts[0]!.address, wan.on(0, []));
  const owner = await cluster.deploy("files", SOURCE);
  for (const command of hasNat ? NAT_COMMANDS : []) await runTool(wan.on(1, command), owner.home);
  await cluster.addNode(hasNat ? HIDDEN_ADDRESS : wan.hosts[1]!.address, wan.on(1, []));
  assert(await cluster.untilInSync("files") === owner, "the service stays on the first node");
  const folder = join(owner.home, "data", "files");
  // Cell does not copy a cache folder.
  await Bun.write(join(folder, ".cache", "upload"), randomBytes(FILE_BYTES));
  return [{
    metric: "share of the line",
    unit: "%",
    value: await shareOfLine(() => owner.cell("call", "files", "publish", "--timeout", "60s")),
    reference: "rsync --fsync",
    referenceValue: await rsyncShare(context, wan, folder),
    target: { valueMin: SHARE_MIN },
  }];
}

async function rsyncShare({ resources }: CaseContext, wan: Wan, folder: string): Promise<number> {
  const rsync = Bun.which("rsync") ?? await condaProgram("rsync");
  const target = resources.temporaryDirectory();
  const settings = join(target, "rsyncd.conf");
  const url = `rsync://${wan.hosts[1]!.address}/copy/`;
  writeFileSync(settings, `reverse lookup = no\n[copy]\npath = ${target}\nread only = no\nuid = 0\ngid = 0\n`);
  // With a socket as its stdin, the daemon would serve that socket.
  const daemon = ["sh", "-c", 'exec "$@" </dev/null', "sh", rsync, "--daemon", "--no-detach", `--config=${settings}`];
  resources.start(wan.on(1, daemon));
  await until("rsync's daemon", () => runTool(wan.on(0, [rsync, url]), folder).then(() => true, () => undefined));
  return await shareOfLine(() => runTool(wan.on(0, [rsync, "--fsync", "upload", url]), folder));
}

async function shareOfLine(copy: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await copy();
  return 100 * 8 * FILE_BYTES / LINE_BITS_PER_SECOND / ((performance.now() - startMs) / SECOND);
}
