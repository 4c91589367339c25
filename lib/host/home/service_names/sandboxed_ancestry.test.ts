import { describe, expect, test } from "bun:test";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../base/testing/mod.ts";
import { TestHome } from "../../../service/testing/mod.ts";
import { markSandboxCommand, sandboxOfProcess, serviceOfProcess } from "./process_ancestry.ts";
import { dataDirectory } from "../home_paths.ts";

/** Without the right to raise limits, as in a sandbox. Only root has that right to drop. */
const CONFINED = ["setpriv", "--no-new-privs", ...(process.getuid!() === 0 ? ["--bounding-set=-sys_resource"] : [])];

/** Runs `script` in a shell below `prefix`, and then leaves an orphan without an environment. Gives its pid. */
async function orphan(home: TestHome, prefix: readonly string[], script: string = ""): Promise<number> {
  const shell = Bun.spawn([...prefix, "sh", "-c", `${script}\nsetsid env -i sleep 1000 >/dev/null 2>&1 & echo $!`], {
    env: { PATH: process.env["PATH"], CELL_HOME: home.home },
    stderr: "ignore",
  });
  const pid = Number(await shell.stdout.text());
  await shell.exited;
  home.defer(() => void process.kill(pid, "SIGKILL"));
  return pid;
}

/** The beginning of a command line whose rest runs below a sandboxed worker of `service`. */
function belowWorker(service: string): string[] {
  const code = `
    const { markSandboxed } = await import(${JSON.stringify(join(import.meta.dir, "process_ancestry.ts"))});
    markSandboxed(${JSON.stringify(service)});
    Bun.spawnSync(process.argv.slice(1), { stdout: "inherit" });
  `;
  return [...CONFINED, process.execPath, "-e", code];
}

describe.skipIf(lacksTools("setpriv", "prlimit"))("a process below a sandboxed worker", () => {
  test("is that service's after all its parents have ended", async () => {
    await using home = new TestHome();
    for (const service of ["hello", "other"]) dataDirectory(service);
    const pid = await orphan(home, belowWorker("hello"));
    expect(sandboxOfProcess(pid)).toEqual({ service: "hello" });
    expect(serviceOfProcess(pid)).toBe("hello");
  });

  test.skipIf(lacksTools("bwrap")).each(["shows", "hides"])(
    "keeps the first mark of a sandbox that %s a symlink in the home's path",
    async (view) => {
      await using home = new TestHome();
      dataDirectory("hello");
      const folder = dataDirectory("links");
      const link = join(folder, "home");
      symlinkSync(home.home, link);
      process.env["CELL_HOME"] = link;
      const sandbox = ["bwrap", "--dev-bind", "/", "/", ...view === "hides" ? ["--tmpfs", folder] : [], "--"];
      const start = ["env", `CELL_HOME=${link}`, ...markSandboxCommand("hello"), ...sandbox];
      expect(serviceOfProcess(await orphan(home, [...start, ...belowWorker("hello")]))).toBe("hello");
    },
  );

  test("stays sandboxed, and becomes nobody, when it changes its limits", async () => {
    await using home = new TestHome();
    dataDirectory("hello");
    const pid = await orphan(
      home,
      belowWorker("hello"),
      "prlimit --pid $$ --rss=unlimited; prlimit --pid $$ --locks=5",
    );
    expect(sandboxOfProcess(pid)).toEqual({ service: undefined });
    expect(serviceOfProcess(pid)).toBeUndefined();
  });

  test("differs from a person's command with a limit, or without new privileges", async () => {
    await using home = new TestHome();
    for (const prefix of [["prlimit", "--rss=1000000000"], CONFINED]) {
      const pid = await orphan(home, prefix);
      expect([sandboxOfProcess(pid), serviceOfProcess(pid)]).toEqual([undefined, "cell"]);
    }
  });

  test("may be any process that has ended", async () => {
    await using _home = new TestHome();
    const child = Bun.spawn(["true"]);
    await child.exited;
    expect(sandboxOfProcess(child.pid)).toEqual({ service: undefined });
  });
});
