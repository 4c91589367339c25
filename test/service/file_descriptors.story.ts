import { expect, test } from "bun:test";
import { BINARY, Machine } from "../harness/mod.ts";

/** Runs `cell` behind commands of a shell that say which files it inherits, and how many it may open. */
const behind = (commands: string) => ({ command: ["bash", "-c", `${commands}; exec "$0" "$@"`, BINARY] });

const SHORT_NAMES = `{ "compilerOptions": { "paths": { "@lib/*": ["./lib/*"] } } }`;
const SERVICE = `import { word } from "@lib/word"; export function greet(): string { return word; }`;

/** A service without a tsconfig.json, and one that needs its own. */
function writeServices(machine: Machine): { plain: string; project: string } {
  machine.write("project/tsconfig.json", SHORT_NAMES);
  machine.write("project/lib/word.ts", `export const word = "mine";`);
  return {
    plain: machine.write("plain/hello.ts", `export function greet(): string { return "plain"; }`),
    project: machine.write("project/hello.ts", SERVICE),
  };
}

test.concurrent("a service starts whatever files its shell has left open", async () => {
  await using machine = new Machine();
  const { plain, project } = writeServices(machine);
  // Reading from this pipe waits for ever.
  const options = behind('mkfifo pipe$$; for fd in {10..250}; do eval "exec $fd<>pipe$$"; done');
  for (const file of [plain, project]) {
    const running = machine.start(["run", file], options);
    await running.serving();
    running.signal("SIGTERM");
    expect(await running.exited()).toBe(0);
  }
  expect((await machine.cell(["up"], options)).exit).toBe(0);
  const deployed = await machine.cell(["deploy", plain], options);
  expect(deployed.exit, deployed.stderr).toBe(0);
});

test.concurrent("few descriptors are enough for a tsconfig.json, and too few are said to be", async () => {
  await using machine = new Machine();
  const { plain, project } = writeServices(machine);
  const running = machine.start(["run", project], behind("ulimit -n 200"));
  await running.serving();
  expect((await machine.cell(["call", "hello", "greet"])).stdout).toBe('"mine"\n');
  running.signal("SIGTERM");
  await running.exited();
  const refused = await machine.cell(["run", project], behind("ulimit -n 64"));
  expect(refused.exit).toBe(1);
  expect(refused.stderr).toContain("ulimit -n");
  await machine.start(["run", plain], behind("ulimit -n 64")).serving();
});
