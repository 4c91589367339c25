/**
 * Builds actionlint. Without Go, its test is skipped.
 *
 * @takes 60 seconds
 */
import { dirname } from "node:path";
import { installTool, run } from "../../harness/install_tool.ts";
import { ACTIONLINT } from "./actionlint.ts";

const MODULE = "github.com/rhysd/actionlint/cmd/actionlint@v1.7.12";

await installTool(dirname(ACTIONLINT), "go", [MODULE], async (folder) => {
  await run(["env", `GOBIN=${folder}`, "go", "install", MODULE], folder);
});
