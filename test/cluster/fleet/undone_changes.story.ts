/**
 * Each change that can fail and be undone, followed by failovers and by a reboot. Each change has its own service, so
 * that one loss of a node tests them all. Every service runs version 2 before its change, and has to run it afterwards.
 */
import { describe, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { MINUTE } from "../../../lib/base/mod.ts";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { callerSource } from "../../app/app_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "./hello_fixture.ts";

/** How the services are deployed. */
interface Layout {
  readonly title: string;
  readonly nodes: number;
  readonly config: string;
  readonly changes: readonly Change[];
}

/**
 * A version that refuses the files of a later one, as a database does. A service without [cell.data] would not fail
 * over with files, so the secret FORMAT stands for them.
 */
function sourceOf(version: number, hasFiles: boolean, more = ""): string {
  return `import { existsSync, readFileSync, writeFileSync } from "node:fs";
${more}
if (process.env.BREAK !== undefined || existsSync("refuse")) throw new Error("broken");
const format = existsSync("format") ? readFileSync("format", "utf8") : process.env.FORMAT ?? 0;
if (Number(format) > ${version}) throw new Error("the files are too new");
if (${hasFiles}) writeFileSync("format", "${version}");
export function version(): number {
  return ${version};
}
`;
}

const CRASH = 'if (Date.now() > 0) throw new Error("crash");';

/** The service that undergoes one change. It is the only one of its application, unless the change adds one. */
class Subject {
  readonly node: ClusterNode;
  readonly folder: string;
  readonly #hasFiles: boolean;

  constructor(readonly name: string, readonly nodes: readonly ClusterNode[], private readonly config: string) {
    this.node = nodes[0]!;
    this.folder = `./${name}-app/${name}`;
    this.#hasFiles = config.includes("[cell.data]");
  }

  write(version: number, { code = "", settings = "" } = {}): void {
    this.node.write(`${this.folder}/cell.toml`, `[cell]\n${settings}\n${this.config}`);
    this.node.write(`${this.folder}/index.ts`, sourceOf(version, this.#hasFiles, code));
  }

  async deploy(version: number, source: string = this.folder): Promise<void> {
    this.write(version);
    await this.node.ok(["deploy", source, "--observe", "0"]);
  }

  /** Deploys version 1, and then version 2, after which version 1 no longer starts. */
  async upgrade(source: string = this.folder): Promise<void> {
    await this.deploy(1, source);
    await this.deploy(2, source);
    if (!this.#hasFiles) await this.node.ok(["secret", "set", this.name, "FORMAT"], { stdin: "2" });
  }

  /** Makes the folder above the service an application, and returns its path. */
  asApp(): string {
    this.node.write(`${this.name}-app/cell.toml`, "[app]\n");
    return `./${this.name}-app`;
  }

  async fails(args: string[], stdin: string = ""): Promise<string> {
    const { exit, stderr } = await this.node.cell(args, { stdin });
    expect(exit, `cell ${args.join(" ")}: ${stderr}`).toBe(1);
    return stderr;
  }
}

const CHANGES = {
  async deploy(one: Subject): Promise<void> {
    await one.upgrade();
    one.write(3, { code: CRASH });
    await one.fails(["deploy", one.folder]);
  },
  async swap(one: Subject): Promise<void> {
    await one.deploy(2);
    one.write(3, { code: CRASH });
    await one.fails(["swap", one.name, one.folder]);
  },
  async rollback(one: Subject): Promise<void> {
    await one.upgrade();
    expect(await one.fails(["rollback", one.name])).toContain("the files are too new");
  },
  async secret(one: Subject): Promise<void> {
    await one.deploy(2);
    await one.fails(["secret", "set", one.name, "BREAK"], "yes");
  },
  async variable(one: Subject): Promise<void> {
    await one.deploy(2);
    await one.fails(["deploy", one.folder, "--env", "BREAK=yes"]);
  },
  async migration(one: Subject): Promise<void> {
    await one.deploy(2);
    one.write(3, { settings: 'before_release = ["false"]' });
    await one.fails(["deploy", one.folder]);
  },
  async canary(one: Subject): Promise<void> {
    await one.deploy(2);
    one.write(3, { code: CRASH });
    await one.fails(["deploy", one.folder, "--canary", "10%"]);
  },
  async restart(one: Subject): Promise<void> {
    await one.deploy(2);
    const obstacle = one.node.write(`home/data/${one.name}/refuse`, "");
    await one.fails(["restart", one.name]);
    rmSync(obstacle);
  },
  async takeover(one: Subject): Promise<void> {
    await one.deploy(2);
    one.write(3, { code: CRASH });
    await one.fails(["deploy", one.folder, "--keep", "1"]);
  },
  async "app-rollback"(one: Subject): Promise<void> {
    const app = one.asApp();
    await one.upgrade(app);
    await one.fails(["rollback", app]);
  },
  async "app-deploy"(one: Subject): Promise<void> {
    await one.deploy(2, one.asApp());
    one.write(3, { code: CRASH });
    await one.fails(["deploy", one.asApp()]);
  },
  /** The deploy fails at a caller, and the service that it has already upgraded cannot go back. */
  async "app-undo"(one: Subject): Promise<void> {
    const app = one.asApp();
    await one.deploy(1, app);
    one.write(2);
    one.node.write(`${app}/caller/cell.toml`, "");
    one.node.write(`${app}/caller/index.ts`, `${callerSource(one.name, "version")}${CRASH}`);
    expect(await one.fails(["deploy", app, "--observe", "0"])).toContain(`${one.name} did not come back`);
  },
  async move(one: Subject): Promise<void> {
    await one.deploy(2);
    const { holders } = await one.node.ask<KeptService>("kept", one.name);
    const from = holders.find(({ up }) => up > 0)!.node;
    const to = one.nodes.find(({ name }) => name !== from)!;
    one.write(2, { code: `if (process.env.CELL_HOME === "${to.home}") throw new Error("not here");` });
    await one.node.ok(["deploy", one.folder, "--observe", "0"]);
    expect((await one.node.cell(["move", one.name, from, to.name])).exit).not.toBe(0);
  },
};

type Change = keyof typeof CHANGES;

const OF_ALL: readonly Change[] = ["deploy", "swap", "rollback", "secret", "variable", "migration"];
const OF_KEPT: readonly Change[] = [...OF_ALL, "app-rollback", "app-deploy"];
const KEPT = "[cell.cluster]\nkeep = 1\n";
const COPIED = "[cell.data]\n";

const LAYOUTS: readonly Layout[] = [
  { title: "not kept", nodes: 1, config: "", changes: [...OF_ALL, "canary", "restart", "takeover"] },
  { title: "kept on one node", nodes: 1, config: KEPT, changes: [...OF_KEPT, "canary", "restart"] },
  { title: "[cell.data] on one node", nodes: 1, config: COPIED, changes: [...OF_KEPT, "app-undo"] },
  { title: "kept on three nodes", nodes: 3, config: KEPT, changes: [...OF_KEPT, "canary", "move"] },
  { title: "[cell.data] on three nodes", nodes: 3, config: COPIED, changes: [...OF_KEPT, "app-undo", "move"] },
];

async function expectVersion2(node: ClusterNode, services: readonly string[], when: string): Promise<void> {
  for (const service of services) {
    let said = "";
    const version = await until(
      async () => {
        const { exit, stdout, stderr } = await node.cell(["call", service, "version"]);
        said = stderr;
        return exit === 0 ? stdout : undefined;
      },
      () => `${service} to answer ${when}: ${said}`,
      2 * MINUTE,
    );
    expect(version, `${service} ${when}`).toBe("2\n");
  }
}

/** Waits until the loss of any node can be survived: the store has three members, and each copy is current. */
async function untilWhole(node: ClusterNode, services: readonly string[]): Promise<void> {
  for (const service of services) {
    await until(async () => {
      const { copies } = await node.ask<KeptService>("kept", service);
      if (copies === undefined) return true;
      const members = (await node.cell(["consensus", "members"])).stdout.match(/ (?:leader|voter) /g);
      return members?.length === 3 && copies.filter(({ isLive, isCurrent }) => isLive && isCurrent).length === 3;
    }, `three copies of ${service}`);
  }
}

describe.skipIf(process.platform !== "linux")("a failed change stays undone", () => {
  test.each([...LAYOUTS])("$title", async ({ nodes, config, changes }) => {
    await using cluster = await TestCluster.start(nodes);
    const first = cluster.nodes[0]!;
    if (nodes > 1) await untilNodeSpecsKnown(cluster.nodes);
    for (const change of changes) await CHANGES[change](new Subject(change, cluster.nodes, config));
    await expectVersion2(first, changes, "after its change");

    for (const lost of nodes > 1 ? cluster.nodes : []) {
      const other = cluster.nodes.find((node) => node !== lost)!;
      await untilWhole(other, changes);
      await lost.kill();
      await expectVersion2(other, changes, `without ${lost.name}`);
      await lost.up();
      await cluster.untilAgreed();
    }

    await Promise.all(cluster.nodes.map((node) => node.kill()));
    await Promise.all(cluster.nodes.map((node) => node.up()));
    await expectVersion2(first, changes, "after a reboot");
  }, 12 * MINUTE);
});
