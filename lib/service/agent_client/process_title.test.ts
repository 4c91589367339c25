import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A program that keeps executing itself is ended after so many times. */
const EXECUTIONS_MAX = 5;

test("a process whose title the system replaces executes itself once, and what it starts hears nothing of that", () => {
  const folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  try {
    const command = join(folder, "command");
    const program = join(folder, "program.ts");
    const count = join(folder, "count");
    // The kernel puts the interpreter's path in the place of a script's title.
    writeFileSync(command, `#!/bin/sh\nexec '${process.execPath}' '${program}'\n`, { mode: 0o755 });
    writeFileSync(
      program,
      `import { appendFileSync, readFileSync } from "node:fs";
      import { setProcessTitle } from ${JSON.stringify(join(import.meta.dir, "process_title.ts"))};
      appendFileSync("${count}", "x");
      if (readFileSync("${count}").length === ${EXECUTIONS_MAX}) process.exit(1);
      setProcessTitle(["${command}"]);
      console.log(Object.keys(process.env).sort().join());`,
    );
    const env = { PATH: process.env["PATH"] ?? "", CELL_HOME: join(folder, "home") };
    const { stdout, stderr } = Bun.spawnSync([command], { env });
    expect(stderr.toString()).toBe("");
    expect(readFileSync(count, "utf8")).toBe("xx");
    expect(stdout.toString()).not.toContain("TITLE");
  } finally {
    rmSync(folder, { recursive: true });
  }
});
