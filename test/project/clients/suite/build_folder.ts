import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { answerWithin, MINUTE } from "../../../../lib/base/mod.ts";
import { modelOf } from "../../../../lib/codegen/mod.ts";
import { Running } from "../../../harness/running_process.ts";
import { type BuildFolder, CLIENTS } from "./driver_interface.ts";
import { ROOT, type Services } from "./real_services.ts";

/** The slowest build or download takes a fraction of this, on a busy machine too. */
const RUN_MS_MAX = 8 * MINUTE;

/** A folder in which a language builds its program. */
export function buildFolderFor(language: string, services: Services): BuildFolder {
  const folder = join(services.machine.folder, language);
  const toolsFolder = join(ROOT, "node_modules/.cache/cell-clients", language);
  for (const path of [folder, toolsFolder]) mkdirSync(path, { recursive: true });
  return {
    folder,
    root: ROOT,
    toolsFolder,
    models: Object.fromEntries(CLIENTS.map((name) => [name, modelOf(services.schemas[name])])) as BuildFolder["models"],
    async generate(client, file, ...flags) {
      const path = join(folder, file);
      await services.cell(["generate", `${client}.json`, "--language", language, "--output", path, ...flags]);
      return path;
    },
    write: (file, text) => services.machine.write(join(language, file), text),
    async run(command, { cwd = folder, env } = {}) {
      const environment = { ...process.env as Record<string, string>, ...env };
      const running = new Running([...command], { cwd, env: environment });
      const exit = await answerWithin(running.exited(), RUN_MS_MAX);
      if (exit === 0) return running.stdout;
      await running.kill();
      const outcome = exit === undefined ? `did not end within ${RUN_MS_MAX} ms` : `exited with ${exit}`;
      throw new Error(`${command.join(" ")} ${outcome}\n${running.stdout}${running.stderr}`);
    },
  };
}
