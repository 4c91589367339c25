import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";
import type { BundleReport } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode, Lan, until } from "../harness/mod.ts";

/** A service that appends "KEY NUMBER MARK" to a file for each event of a name. MARK tells its release and its secret. */
export function recorderSource(event: string, release = "one", options = ""): string {
  return `import { appendFileSync } from "node:fs";
import { method } from "cell";
export const record = method({ on: "${event}", shardBy: "key"${options} }, (event: { key: string; number: number }) => {
  appendFileSync("seen", \`\${event.key} \${event.number} ${release}/\${process.env.WORD ?? ""}\\n\`);
});
export function ping(): void {}`;
}

/** A bundle's file, and the report of its export. */
export interface Exported extends BundleReport {
  readonly path: string;
}

/** The nodes earth and mars on a LAN whose cable can be pulled. Earth is the authority. Needs root. */
export class FarPair implements AsyncDisposable {
  readonly earth: ClusterNode;
  readonly mars: ClusterNode;
  readonly #stack = new AsyncDisposableStack();
  readonly #lan = this.#stack.use(new Lan(2));
  readonly #clockFile: string;
  #aheadMs = 0;
  #exports = 0;

  /** `marsNetwork` has lines for mars' `[network]`. With `hasClock`, `advance` moves the time of day on both nodes. */
  constructor({ marsNetwork = [], hasClock = false }: { marsNetwork?: string[]; hasClock?: boolean } = {}) {
    const node = (name: string, index: number, network: string[]): ClusterNode =>
      this.#stack.use(
        new ClusterNode(name, { host: this.#lan.hosts[index]!, network: ['preset = "local"', ...network] }),
      );
    this.earth = node("earth", 0, []);
    this.mars = node("mars", 1, marsNetwork);
    this.#clockFile = this.earth.write("clock", "+0\n");
    if (!hasClock) return;
    const library = execFileSync("faketime", ["-m", "-f", "+0", "printenv", "LD_PRELOAD"], { encoding: "utf8" }).trim();
    const clock = ["env", `LD_PRELOAD=${library}`, `FAKETIME_TIMESTAMP_FILE=${this.#clockFile}`, "FAKETIME_NO_CACHE=1"];
    const steady = ["FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_DISABLE_SHM=1", "NO_FAKE_STAT=1"];
    for (const one of [this.earth, this.mars]) one.command = one.command.toSpliced(-1, 0, ...clock, ...steady);
  }

  /** The time of day on the nodes. */
  get nowMs(): number {
    return Date.now() + this.#aheadMs;
  }

  async join(): Promise<void> {
    await this.earth.up();
    await this.mars.ok(["join", await this.earth.token()]);
    // Each node has the other's key once it has placed a service there.
    await this.earth.deploy("probe", "export function ping(): void {}", ["--keep", "every-node", "--observe", "0"]);
    await this.earth.ok(["rm", "probe"]);
  }

  /** Pulls the cable, and waits until both nodes know it. */
  async separate(): Promise<void> {
    this.#lan.disconnect(1);
    for (const node of [this.earth, this.mars]) {
      await until(
        async () => (await node.members()).some(({ state }) => state === "failed"),
        `${node.name} to be alone`,
      );
    }
  }

  reconnect(): void {
    this.#lan.connect(1);
  }

  advance(byMs: number): void {
    this.#aheadMs += byMs;
    writeFileSync(`${this.#clockFile}.new`, `+${this.#aheadMs / SECOND}\n`);
    renameSync(`${this.#clockFile}.new`, this.#clockFile);
  }

  otherOf(node: ClusterNode): ClusterNode {
    return node === this.earth ? this.mars : this.earth;
  }

  /** Exports a bundle for the other node. */
  async export(from: ClusterNode, ...options: string[]): Promise<Exported> {
    const path = join(from.folder, `${++this.#exports}.bundle`);
    const { stdout } = await from.ok([
      "bundle",
      "export",
      "--for",
      this.otherOf(from).name,
      path,
      "--json",
      ...options,
    ]);
    return { ...JSON.parse(stdout), path };
  }

  async import({ node, path }: Exported): Promise<BundleReport> {
    const receiver = node === this.earth.name ? this.earth : this.mars;
    return JSON.parse((await receiver.ok(["bundle", "import", path, "--json"])).stdout);
  }

  /** Carries one bundle to the other node. */
  async carry(from: ClusterNode, ...options: string[]): Promise<BundleReport> {
    return await this.import(await this.export(from, ...options));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

/** Publishes events with these numbers under one key. */
export async function publish(
  node: ClusterNode,
  event: string,
  key: string,
  numbers: readonly number[],
): Promise<void> {
  await node.ok(["publish", event, "-"], {
    stdin: numbers.map((number) => JSON.stringify({ key, number })).join("\n"),
  });
}

/** The lines that a recorder has written, each as its three words. */
export function seenBy(node: ClusterNode, service: string): string[][] {
  const path = join(node.home, "data", service, "seen");
  return existsSync(path) ? readFileSync(path, "utf8").trimEnd().split("\n").map((line) => line.split(" ")) : [];
}

/** Waits until a recorder has seen `count` events, and returns their numbers. */
export async function numbersSeenBy(node: ClusterNode, service: string, count: number): Promise<number[]> {
  await until(() => seenBy(node, service).length >= count, `${count} events`).catch(async (error: Error) => {
    const views = [["events"], ["events", "dead"], ["status"], ["logs", "nucleus"]];
    const shown = await Promise.all(views.map(async (args) => (await node.cell(args)).stdout));
    throw new Error([error.message, seenBy(node, service).join("; "), ...shown].join("\n"));
  });
  return seenBy(node, service).map(([, number]) => Number(number));
}
