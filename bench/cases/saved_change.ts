import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError, MINUTE, MS } from "../../lib/base/mod.ts";
import { type Case, type CaseContext, compare, freePort, interleave } from "../harness/mod.ts";

const ROUNDS = { warmUps: 2, rounds: 11 };
const MS_MAX = 300;
const POLL_MS = 10 * MS;
/** The process of the round before has ended by then. */
const REST_MS = 300 * MS;
const PAGES = 'export default { fetch: () => new Response("hello") };\n';
const VARIANTS = [["methods and pages", "", PAGES], ["the same with [cell.data]", "[cell.data]\n", PAGES], [
  "methods only",
  "",
  "",
]] as const;

/** From saving a file to the first answer of the new code. */
export const save: Case = {
  name: "save",
  summary: "a saved change under `cell dev` to its first answer over HTTP, beside `cell run --watch`",
  needsBinary: true,
  async measure(context) {
    const rows = [];
    for (const [metric, table, rest] of VARIANTS) {
      const watched = startEditing(context, ["run", ".", "--watch"], "", rest);
      const comparison = await interleave(ROUNDS, startEditing(context, ["dev"], table, rest), watched);
      rows.push(
        compare(comparison, { metric, unit: "ms", reference: "cell run --watch", target: { valueMax: MS_MAX } }),
      );
    }
    return rows;
  },
};

/** Runs a command in a new service's folder. The result saves a new text, and resolves to the milliseconds until it answers. */
function startEditing(
  { binary, resources }: CaseContext,
  args: string[],
  table: string,
  rest: string,
): () => Promise<number> {
  const folder = join(resources.temporaryDirectory(), "hello");
  const port = freePort();
  let edit = 0;
  const write = (): void =>
    writeFileSync(join(folder, "index.ts"), `export function edit(): number { return ${++edit}; }\n${rest}`);
  mkdirSync(folder);
  writeFileSync(join(folder, "cell.toml"), `[cell.http]\nmethods = "/api"\n${table}`);
  write();
  const env = { PORT: String(port), CELL_HOME: resources.agentHome() };
  const program = resources.start([binary, ...args], { cwd: folder, env });
  const ask = (): Promise<string> =>
    fetch(`http://127.0.0.1:${port}/api/edit`, { method: "POST", headers: { host: "hello.localhost" } })
      .then((response) => response.text()).catch(String);
  return async () => {
    const started = performance.now();
    write();
    for (let answer = ""; Number(answer) !== edit; answer = await ask()) {
      program.assertRunning();
      if (performance.now() - started > MINUTE) throw new CellError("INTERNAL", `expected ${edit}, found ${answer}`);
      await Bun.sleep(POLL_MS);
    }
    const elapsed = performance.now() - started;
    await Bun.sleep(REST_MS);
    return elapsed;
  };
}
