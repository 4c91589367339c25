import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AgentHome, type Case, compare, interleave } from "../harness/mod.ts";

const ROUNDS = { warmUps: 1, rounds: 7 };
const SERVICES = 10;
const EDITED = 5;

/** `cell deploy .` of an application that runs already. */
export const deployApp: Case = {
  name: "deploy-app",
  summary: `\`cell deploy .\` of ${SERVICES} services with no change and with one, beside a deploy of each`,
  needsBinary: true,
  async measure(context) {
    const home = await AgentHome.up(context);
    const app = context.resources.temporaryDirectory();
    writeFileSync(join(app, "cell.toml"), '[app]\nname = "chain"\n');
    const folders = Array.from({ length: SERVICES }, (_, index) => writeService(app, index, 0));
    await home.cell("deploy", app);
    let edit = 0;
    const seconds = async (paths: readonly string[], isEdited: boolean): Promise<number> => {
      if (isEdited) writeService(app, EDITED, ++edit);
      const started = performance.now();
      for (const path of paths) await home.cell("deploy", path);
      return (performance.now() - started) / 1000;
    };
    const measure = async (what: string, isEdited: boolean, valueMax: number) =>
      compare(await interleave(ROUNDS, () => seconds([app], isEdited), () => seconds(folders, isEdited)), {
        metric: `${SERVICES} services, ${what}`,
        unit: "s",
        reference: "`cell deploy` of each folder",
        target: { valueMax },
      });
    return [await measure("unchanged", false, 2), await measure("one changed", true, 8)];
  },
};

/** Each service calls the one before it. Returns the folder. */
function writeService(app: string, index: number, edit: number): string {
  const folder = join(app, `link${index}`);
  const callee = index === 0
    ? "const next = (value: number) => value;"
    : `import { add as next } from "cell:link${index - 1}";`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "cell.toml"), "");
  writeFileSync(
    join(folder, "index.ts"),
    `${callee}\nexport async function add(value: number): Promise<number> {\n  return await next(value + ${edit});\n}\n`,
  );
  return folder;
}
