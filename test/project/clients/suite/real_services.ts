import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseSchema, type Schema } from "../../../../lib/schema/mod.ts";
import { killHomeProcesses, Machine, QUICK_HEARTBEAT, TestCluster, until } from "../../../harness/mod.ts";
import { NAMES_SCHEMA } from "../services/awkward_names_schema.ts";
import { VECTORS_SCHEMA } from "../services/golden_vectors_schema.ts";
import type { ClientName } from "./driver_interface.ts";
import { waitWithTimeout } from "./wait_with_timeout.ts";

/** The repository. */
export const ROOT = join(import.meta.dir, "../../../..");

const FILES = { types: join(ROOT, "examples/types.ts"), suite: join(ROOT, "test/project/clients/services/suite.ts") };

/** Longer than the address of a socket can be. */
const LONG_HOME_LENGTH = 150;

/** The schema of examples/types.ts, whose methods are cases. */
export async function readTypesSchema(): Promise<Schema> {
  await using machine = new Machine();
  const { exit, stdout, stderr } = await machine.cell(["describe", FILES.types, "--json"]);
  if (exit !== 0) throw new Error(`cell describe ${FILES.types} exited with ${exit}\n${stderr}`);
  return parseSchema(JSON.parse(stdout));
}

/** The real services that a language calls, and the schemas of all clients. */
export class Services implements AsyncDisposable {
  readonly machine = new Machine();
  /** A home with a node agent. */
  readonly longHome = `${this.machine.folder}/`.padEnd(LONG_HOME_LENGTH, "h");
  readonly schemas = { vectors: VECTORS_SCHEMA, names: NAMES_SCHEMA } as Record<ClientName, Schema>;
  #agent: Promise<unknown> | undefined;
  #deployed = 0;
  #pair: Promise<TestCluster> | undefined;
  #homeAcrossBridge: Promise<string> | undefined;

  /** Runs `hello`, `types` and `suite`, and writes each client's schema to `NAME.json`. */
  async start(): Promise<void> {
    await this.machine.start(["run", join(ROOT, "examples/hello.ts")]).serving();
    for (const name of ["types", "suite"] as const) {
      await this.machine.start(["run", FILES[name]]).serving();
      this.schemas[name] = parseSchema(JSON.parse(await this.cell(["describe", name, "--json"])));
    }
    for (const [name, schema] of Object.entries(this.schemas)) {
      this.machine.write(`${name}.json`, JSON.stringify(schema));
    }
  }

  /** Runs a command that must succeed, and returns its output. */
  async cell(args: string[], home: string = this.machine.home): Promise<string> {
    const finished = this.machine.cell(args, { env: { CELL_HOME: home } });
    const { exit, stdout, stderr } = await waitWithTimeout(finished, `cell ${args.join(" ")} to end`);
    if (exit !== 0) throw new Error(`cell ${args.join(" ")} exited with ${exit}\n${stderr}`);
    return stdout;
  }

  /** A file with the service `suite` and more source behind it. */
  suiteWith(file: string, more: string): string {
    return this.machine.write(file, `${readFileSync(FILES.suite, "utf8")}\n${more}\n`);
  }

  /** Deploys `suite` in the long home under a new name, which it returns. */
  async deploy(...flags: string[]): Promise<string> {
    await (this.#agent ??= this.cell(["up"], this.longHome));
    const name = `deployed-${++this.#deployed}`;
    await this.cell(["deploy", this.suiteWith("first.ts", ""), "--name", name, ...flags], this.longHome);
    return name;
  }

  /** The home of a node whose cluster runs `suite` on the other node only. The first call starts that cluster. */
  homeAcrossBridge(): Promise<string> {
    return this.#homeAcrossBridge ??= this.#startPair();
  }

  async #startPair(): Promise<string> {
    // With the patient timings of "wan", no node is taken for dead while compilers keep the machine busy.
    const options = { node: [QUICK_HEARTBEAT], network: ['preset = "wan"'] };
    const pair = await (this.#pair = TestCluster.start({ here: options, there: options }));
    await pair.node("there").deploy("suite", readFileSync(FILES.suite, "utf8"));
    const here = pair.node("here");
    await until(async () => (await here.discover("suite")).length > 0, "the other node to know suite");
    return here.home;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A cluster that failed to start has removed itself.
    await this.#pair?.then((pair) => pair[Symbol.asyncDispose](), () => {});
    await killHomeProcesses(this.longHome);
    await this.machine[Symbol.asyncDispose]();
  }
}
