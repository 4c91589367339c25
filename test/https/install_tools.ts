/**
 * Builds pebble, the ACME server that Let's Encrypt makes for tests, and a client in Go. Without Go, their tests are skipped.
 *
 * @takes 60 seconds
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { installTool, run } from "../harness/install_tool.ts";
import { TOOLS_FOLDER } from "./fixtures/tools_folder.ts";

/** Debian's pebble 2.4 has no renewal information (ARI). */
const PEBBLE = "github.com/letsencrypt/pebble/v2/cmd/...@v2.10.3";
const VISITOR = join(import.meta.dir, "fixtures/visitor.go");

await installTool(TOOLS_FOLDER, "go", [PEBBLE, readFileSync(VISITOR, "utf8")], async (folder) => {
  await run(["env", `GOBIN=${folder}`, "go", "install", PEBBLE], folder);
  await run(["go", "build", "-o", join(folder, "visitor"), VISITOR], folder);
});
