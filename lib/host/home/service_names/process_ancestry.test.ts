import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { claimName } from "./claim_name.ts";
import { serviceOfProcess } from "./process_ancestry.ts";
import * as processTable from "../../sys/process/process_table_entry.ts";
import { dataDirectory } from "../home_paths.ts";
import { TestHome } from "../../../service/testing/mod.ts";

const onLinux = test.skipIf(process.platform !== "linux");

/** A process that does nothing, until the test's home is removed. */
function idle(home: TestHome): number {
  const child = Bun.spawn(["sleep", "1000"]);
  home.defer(async () => {
    child.kill("SIGKILL");
    await child.exited;
  });
  return child.pid;
}

/** One whose every parent has ended, in a session of its own and without an environment, that came from `service`. */
async function orphanOf(service: string, home: TestHome): Promise<number> {
  const module = JSON.stringify(join(import.meta.dir, "process_ancestry.ts"));
  const code = `
    const { markDescendants } = await import(${module});
    markDescendants(${JSON.stringify(service)});
    const { stdout } = Bun.spawnSync(["sh", "-c", "setsid env -i sleep 1000 >/dev/null 2>&1 & echo $!"]);
    console.log(stdout.toString());
  `;
  const parent = Bun.spawn([process.execPath, "-e", code], {
    env: { PATH: process.env["PATH"], CELL_HOME: home.home },
    stderr: "inherit",
  });
  const pid = Number(await parent.stdout.text());
  await parent.exited;
  home.defer(() => void process.kill(pid, "SIGKILL"));
  return pid;
}

test("what nobody serves or has started is a command", async () => {
  await using _home = new TestHome();
  // The kernel gives no pid for a process in a container beside this one.
  for (const pid of [process.pid, 0, 1]) expect(serviceOfProcess(pid), String(pid)).toBe("cell");
});

onLinux("a process counts as the service that started it, and not as the agent that did", async () => {
  await using home = new TestHome();
  const child = idle(home);
  for (const [name, counted] of [["hello", "hello"], ["nucleus", "cell"]] as const) {
    const claim = await claimName(name);
    expect([serviceOfProcess(process.pid), serviceOfProcess(child)]).toEqual([name, counted]);
    claim.release();
  }
  expect(serviceOfProcess(child)).toBe("cell");
});

onLinux(
  "an orphan counts as the service that it came from, after that has ended, and in its own home only",
  async () => {
    await using home = new TestHome();
    const orphan = await orphanOf("hello", home);
    // Somebody is to know the name: of a service that was never deployed that is nobody after its end.
    expect(serviceOfProcess(orphan)).toBeUndefined();
    dataDirectory("hello");
    expect(serviceOfProcess(orphan)).toBe("hello");
    await using _other = new TestHome();
    dataDirectory("hello");
    expect(serviceOfProcess(orphan)).toBe("cell");
  },
);

onLinux("a process that has ended is of no service and no command: another one may have its connection", async () => {
  await using _home = new TestHome();
  const child = Bun.spawn(["true"]);
  await child.exited;
  expect(serviceOfProcess(child.pid)).toBeUndefined();
});

onLinux(
  "the name, arguments, environment, session and process group of a service make no process that service",
  async () => {
    await using home = new TestHome();
    const code = `
    const { claimName } = await import(${JSON.stringify(join(import.meta.dir, "claim_name.ts"))});
    if (await Bun.stdin.text() === "claim") globalThis.claim = await claimName("hello");
    console.log("ready");
    setInterval(() => {}, 1000);
  `;
    const pids = [];
    for (const input of ["claim", "look alike"]) {
      const env = { CELL_HOME: home.home, CELL_SERVICE: "hello" };
      const child = Bun.spawn([process.execPath, "-e", code], { argv0: "hello", env, stdin: new Blob([input]) });
      home.defer(() => child.kill("SIGKILL"));
      await child.stdout.getReader().read();
      pids.push(child.pid);
    }
    expect(pids.map(serviceOfProcess)).toEqual(["hello", "cell"]);
  },
);

onLinux("a service that is younger than a process is not its parent, although it has the parent's pid", async () => {
  await using home = new TestHome();
  const child = idle(home);
  const claim = await claimName("hello");
  home.defer(() => claim.release());
  expect(serviceOfProcess(child)).toBe("hello");
  const { processEntry } = processTable;
  const older = { ...processEntry(child)!, startTicks: processEntry(process.pid)!.startTicks - 1 };
  using _table = spyOn(processTable, "processEntry").mockImplementation((pid) =>
    pid === child ? older : processEntry(pid)
  );
  expect(serviceOfProcess(child)).toBe("cell");
});
