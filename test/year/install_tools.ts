/** Installs each example's program with the first command in its cell.toml. That takes minutes, so only a soak does it. */
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { installTool, run } from "../harness/install_tool.ts";
import { EXAMPLES, installedExample, TICKETS_PACKAGES } from "./examples.ts";

const POSTGRES_DRIVER = "pg8000==1.31.8";

if (Number(process.env["CELL_SOAK"]) > 0) {
  await import("../shop/install_tools.ts");
  await import("../images/install_tools.ts");
  await import("../release/newest/install_tools.ts");
  await installTool(TICKETS_PACKAGES, "pip", [POSTGRES_DRIVER], async (folder) => {
    await run(["pip", "install", "--no-compile", "--target", folder, POSTGRES_DRIVER], folder);
  });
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
