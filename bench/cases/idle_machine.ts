import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { KIB, MIB, MINUTE, SECOND } from "../../lib/base/mod.ts";
import { processesOf, until } from "../../test/harness/mod.ts";
import { releasedBinary, whyNoReleasedBinary } from "../../test/release/fixtures/released_binary.ts";
import { AgentHome, type Case, type CaseContext, compare, freePort, type Measurement } from "../harness/mod.ts";

const SETTLE_MS = 1 * MINUTE;
/** Garbage comes and goes, so each figure is the median of several samples. */
const SAMPLES = 7;
const SAMPLE_MS = 5 * SECOND;
const TOTAL = "PSS of all processes";
const TOTAL_MIB_MAX = 140;
/** The settings of the template's database in each variant. The reference's own template has no `[cell.data]`. */
const NOTES = '[cell]\nname = "shop-notes"\nentry = "notes.ts"\n';
const VARIANTS = { "without [cell.data]": NOTES, "as generated": `${NOTES}[cell.data]\n` } as const;

/** MiB by metric. */
type Sample = Record<string, number>;

/** All nodes rest at the same time. */
export const idleMachine: Case = {
  name: "machine",
  summary: "the memory of one idle machine with the application of cell new --app, beside cfcee229 (Linux)",
  needsBinary: true,
  async measure(context) {
    const reason = process.platform === "linux" ? whyNoReleasedBinary("cfcee229") : "it reads /proc";
    if (reason !== undefined) {
      context.progress(`skipped: ${reason}`);
      return [];
    }
    const binaries = [context.binary, await releasedBinary("cfcee229")];
    const variants = await Array.fromAsync(Object.entries(VARIANTS), async ([variant, settings]) => ({
      variant,
      nodes: await Array.fromAsync(binaries, (binary) => startMachine({ ...context, binary }, settings)),
    }));
    context.progress("resting");
    await Bun.sleep(SETTLE_MS);
    return (await Promise.all(variants.map(async ({ variant, nodes }) => {
      const [ours, released] = await Promise.all(nodes.map(samplesOf));
      return rowsOf(variant, ours!, released!);
    }))).flat();
  },
};

/** Starts a node with a public gateway and the application, which then stores a note and serves its page. */
async function startMachine(context: CaseContext, settings: string): Promise<AgentHome> {
  const folder = context.resources.temporaryDirectory();
  // PSS divides a page among all processes that map it, so each node needs its own copy of the binary.
  const binary = join(folder, "cell");
  const shop = join(folder, "shop");
  copyFileSync(context.binary, binary);
  const node = await AgentHome.up({ ...context, binary });
  const http = `127.0.0.1:${freePort()}`;
  const others = ["consul", "dns", "public-http", "public-https"].map((name) => `--${name}=127.0.0.1:${freePort()}`);
  await node.cell("deploy", "gateway", "--no-tokens", "--public", `--http=${http}`, ...others);
  await node.cell("new", "shop", "--app", "--in", shop);
  writeFileSync(join(shop, "notes/cell.toml"), settings);
  await node.cell("deploy", shop);
  await node.cell("call", "shop-web", "addNote", "text=milk");
  await until(async () => (await fetch(`http://${http}`, { headers: { host: "shop-web.localhost" } })).ok, "the page");
  return node;
}

async function samplesOf(node: AgentHome): Promise<Sample[]> {
  const named = [{ instance: "agent", pid: await node.agentPid() }, ...await node.instances()];
  return await Array.fromAsync({ length: SAMPLES }, async () => {
    await Bun.sleep(SAMPLE_MS);
    const all = processesOf(node.home);
    return {
      [TOTAL]: sumMib(all, "Pss"),
      "mapped files": sumMib(all, "Pss_File"),
      ...Object.fromEntries(named.map(({ instance, pid }) => [`private, ${instance}`, sumMib([pid!], "Pss_Anon")])),
    };
  });
}

function sumMib(pids: readonly number[], field: string): number {
  const line = new RegExp(`^${field}:\\s*(\\d+) kB`, "m");
  const kibOf = (pid: number): number => Number(line.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))![1]);
  return pids.reduce((sum, pid) => sum + kibOf(pid), 0) * KIB / MIB;
}

function rowsOf(variant: string, ours: readonly Sample[], released: readonly Sample[]): Measurement[] {
  return Object.keys(ours[0]!).map((metric) =>
    compare({ ours: ours.map((one) => one[metric]!), reference: released.map((one) => one[metric]!) }, {
      metric: `${variant}: ${metric}`,
      unit: "MiB",
      reference: "cfcee229",
      ...metric === TOTAL && { target: { valueMax: TOTAL_MIB_MAX } },
    })
  );
}
