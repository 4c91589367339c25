/** A small product that uses every way to run a service, and the check that all of it is back. */
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, type HomeStage, until } from "../harness/mod.ts";

/** The promise: everything is back within this time after the last machine has returned. */
export const RETURN_MS_MAX: number = 30 * SECOND;

/** The wait for the same condition where the promise is not checked, because other stories share the machine. */
export const BUSY_RETURN_MS_MAX: number = 3 * MINUTE;

const PING = `export function ping(): string { return "pong"; }\n`;

const NOTES = `import { Database } from "bun:sqlite";
const db = new Database("notes.db");
db.run("PRAGMA busy_timeout = 3000; CREATE TABLE IF NOT EXISTS notes (text TEXT)");
export function add(text: string): void { db.run("INSERT INTO notes VALUES (?)", [text]); }
export function list(): string[] { return db.query("SELECT text FROM notes").values().flat() as string[]; }
${PING}`;

/** The services that answer `ping`. */
const BACK_ENDS = ["links", "search", "thumbs", "notes", "billing"];

/** It runs on every node. Its connections outlive the other machines, unlike those of a command. */
const FRONT = `${BACK_ENDS.map((name) => `import * as ${name} from "cell:${name}";`).join("\n")}
import { write } from "cell:consensus";
export async function callAll(): Promise<void> {
  await Promise.all([${BACK_ENDS.map((name) => `${name}.ping()`).join(", ")}, write({ key: "visit", value: "yes" })]);
}
`;

const CALLS = [...BACK_ENDS.map((name) => [name, "ping"]), ["front", "callAll"]]
  .map((call) => ["call", ...call, "--timeout", "5s"]);
/** A check starts many processes, which would take the processor from the machines that are booting. A soak times the return. */
const CHECK_PAUSE_MS = IS_SOAK ? 500 : 2 * SECOND;

/** Deploys the product, and waits until all of it answers. */
export async function deployProduct(stage: HomeStage): Promise<void> {
  const [vps, ann, bob] = stage.cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  await untilNodeSpecsKnown(stage.cluster.nodes);
  await vps.ok(["deploy", "consensus", "--instances", "3"]);
  await bob.deploy("links", PING);
  await vps.deploy("search", PING);
  await ann.deploy("thumbs", PING, ["--keep", "2"]);
  await vps.deploy("notes", NOTES, ["--keep", "1"]);
  await vps.deploy("billing", PING, ["--keep", "exactly-one"]);
  await vps.deploy("front", FRONT, ["--keep", "every-node"]);
  await untilBack(stage);
}

/** How the product came back. */
export interface Return {
  /** Until the end of the first check that found no fault. */
  readonly tookMs: number;
  /** What the checks before it found. */
  readonly faults: readonly string[];
}

/** Waits until `cell health --all` exits with 0 on every node, and every service answers every node. */
export async function untilBack(stage: HomeStage, waitMs = BUSY_RETURN_MS_MAX): Promise<Return> {
  const startedAtMs = performance.now();
  const history: string[] = [];
  const passes = async (commands: readonly string[][]): Promise<boolean> => {
    const faults = await Promise.all(stage.cluster.nodes.map((node) => firstFault(node, commands)));
    const found = faults.filter((fault) => fault !== undefined);
    history.push(...found.map((fault) => `after ${Math.round(performance.now() - startedAtMs)} ms, ${fault}`));
    if (found.length > 0) await Bun.sleep(CHECK_PAUSE_MS);
    return found.length === 0;
  };
  await until(
    async () => await passes([["health", "--all"]]) && await passes(CALLS),
    () => `everything to be back. The last faults:\n${history.slice(-6).join("\n")}`,
    waitMs,
  );
  return { tookMs: performance.now() - startedAtMs, faults: history };
}

async function firstFault(node: ClusterNode, commands: readonly string[][]): Promise<string | undefined> {
  for (const command of commands) {
    const { exit, stdout, stderr } = await node.cell(command);
    if (exit !== 0) return `${node.name}: cell ${command.join(" ")}: ${stdout}${stderr}`.trim();
  }
  return undefined;
}
