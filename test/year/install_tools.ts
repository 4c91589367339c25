/** Installs each example's program with the first command in its cell.toml. That takes minutes, so only a soak does it. */
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { installTool, run } from "../harness/install_tool.ts";
import { EXAMPLES, installedExample } from "./examples.ts";

if (Number(process.env["CELL_SOAK"]) > 0) {
  await import("../shop/install_tools.ts");
  for (const [name, tool] of Object.entries(EXAMPLES)) {
    const example = join(import.meta.dir, "../../examples", name);
    const [, command = ""] = /^# {5}(.*)/m.exec(readFileSync(join(example, "cell.toml"), "utf8"))!;
    const manifests = [...new Bun.Glob("package.json").scanSync({ cwd: example, absolute: true })];
    const inputs = [command, ...manifests.map((path) => readFileSync(path, "utf8"))];
    await installTool(installedExample(name), tool, inputs, async (folder) => {
      for (const path of manifests) cpSync(path, join(folder, "package.json"));
      await run(["sh", "-c", command], folder);
    });
  }
}
