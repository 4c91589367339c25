import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  AgentHome,
  cachedPeerFolder,
  type Case,
  type CaseContext,
  compare,
  interleave,
  median,
  runTool,
  skipsWithout,
  takeTurns,
} from "../harness/mod.ts";

const EXAMPLE = join(import.meta.dir, "../../examples/macros");
const EXPAND_ROUNDS = { warmUps: 1, rounds: 7 };
const CHECK_ROUNDS = { warmUps: 3, rounds: 25 };
const CHECK_SURPLUS_MS_MAX = 5;

/** Each `cell expand` meets a new project, so no pin and no cache helps it. */
export const macros: Case = {
  name: "macros",
  summary: "`cell expand` beside datamodel-codegen, and `cell check` with and without tags (needs python3)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "python3")) return [];
    const peer = await installPeer(context);
    const agent = await AgentHome.up(context);
    await agent.cell("deploy", agent.write("audit", readFileSync(join(EXAMPLE, "audit.ts"), "utf8")));
    const cellMs = (folder: string, command: string) =>
      elapsedMs([context.binary, command, "shop.ts"], folder, agent.home);

    const withSchema = shopWith(context, "@expand codegen.jsonschema");
    await cellMs(withSchema, "expand");
    const input = ["--input", "order.schema.json", "--input-file-type", "jsonschema"];
    const output = ["--output", "order.py", "--output-model-type", "pydantic_v2.BaseModel"];
    const samples = await takeTurns(EXPAND_ROUNDS, {
      builtIn: () => cellMs(shopWith(context, "@expand codegen.pydantic"), "expand"),
      served: () => cellMs(shopWith(context, "@expand audit.pydantic"), "expand"),
      peer: () => elapsedMs([peer, ...input, ...output], withSchema, agent.home),
    });

    const tagged = shopWith(context, "@expand audit.stamped @expand audit.pydantic");
    const plain = shopWith(context, "");
    await cellMs(tagged, "expand");
    const checks = await interleave(CHECK_ROUNDS, () => cellMs(tagged, "check"), () => cellMs(plain, "check"));

    const besidePeer = { unit: "ms", reference: "datamodel-codegen", target: { ratioMax: 0.1 } };
    return [
      compare({ ours: samples.builtIn, reference: samples.peer }, {
        metric: "expand, codegen.pydantic",
        ...besidePeer,
      }),
      compare({ ours: samples.served, reference: samples.peer }, {
        metric: "expand, a service's macro",
        ...besidePeer,
      }),
      compare(checks, {
        metric: "check, pins fit",
        unit: "ms",
        reference: "the same file without tags",
        target: { valueMax: Math.round(10 * (median(checks.reference) + CHECK_SURPLUS_MS_MAX)) / 10 },
      }),
    ];
  },
};

/** Returns the path of `datamodel-codegen`. */
async function installPeer(context: CaseContext): Promise<string> {
  const folder = cachedPeerFolder(context, "datamodel");
  if (!existsSync(join(folder, "venv/bin/pip"))) await runTool(["python3", "-m", "venv", "venv"], folder);
  await runTool([join(folder, "venv/bin/pip"), "install", "--quiet", "--requirement", "requirements.txt"], folder);
  return join(folder, "venv/bin/datamodel-codegen");
}

/** A new project with the example's shop.ts, whose type has these tags. */
function shopWith({ resources }: CaseContext, tags: string): string {
  const folder = resources.temporaryDirectory();
  cpSync(join(EXAMPLE, "tsconfig.json"), join(folder, "tsconfig.json"));
  const source = readFileSync(join(EXAMPLE, "shop.ts"), "utf8");
  writeFileSync(join(folder, "shop.ts"), source.replace(/@expand.*(?= \*\/)/, tags));
  return folder;
}

async function elapsedMs(command: string[], folder: string, home: string): Promise<number> {
  const started = performance.now();
  await runTool(command, folder, { CELL_HOME: home });
  return performance.now() - started;
}
