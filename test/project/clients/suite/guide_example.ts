import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { BINARY } from "../../../harness/mod.ts";
import type { BuildFolder } from "./driver_interface.ts";

/** For each language the file that its example is, and the shell's command that runs it. */
const WAYS: Readonly<Record<string, readonly [file: string, command: string]>> = {
  python: ["main.py", "python3 main.py"],
  go: ["main.go", "go mod init example && go run ."],
  typescript: ["main.ts", `"${process.execPath}" main.ts`],
  rust: ["src/main.rs", "rustc --edition 2024 src/main.rs && ./main"],
  java: ["Main.java", "javac -J-XX:TieredStopAtLevel=1 *.java && java Main"],
  c: ["main.c", "gcc -std=c23 main.c -pthread && ./a.out"],
};

/** Runs a language's example of docs/services/clients.md as it stands there, against the service `hello` of a home. */
export async function runGuideExample(
  language: string,
  { root, folder, write, run }: BuildFolder,
  home: string,
): Promise<void> {
  const section = readFileSync(join(root, "docs/services/clients.md"), "utf8").split(/^## /m)
    .find((text) => text.toLowerCase().startsWith(`${language}\n`))!;
  const [file, command] = WAYS[language]!;
  write(`guide/${file}`, /^```\w+\n([\s\S]*?)^```/m.exec(section)![1]!);
  const options = { cwd: join(folder, "guide"), env: { CELL_HOME: home } };
  await run([BINARY, .../^ {4}cell (generate .*)/m.exec(section)![1]!.split(" ")], options);
  assert.match(await run(["sh", "-c", command], options), /^Hello, \w+!$/m);
}
