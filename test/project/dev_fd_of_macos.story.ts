/** On macOS all readers of `/dev/fd/N` share one position. `dev_fd_as_dup.c` gives a command that behaviour on Linux. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";

const DECORATED = `
import { one } from "@/one";
let kind = "";
function mark(...args: any[]) { kind = typeof args[1] === "string" ? "experimental" : "standard"; }
class Marked { @mark work() {} }
`;

describe.skipIf(process.platform !== "linux" || lacksTools("cc"))("where /dev/fd/N is a dup", () => {
  let machine: NodeMachine;
  let emulator: string;
  const cell = (...args: string[]) => machine.ok(args, { command: [emulator, machine.binary] });

  beforeAll(async () => {
    machine = await NodeMachine.up();
    emulator = join(machine.folder, "dev_fd_as_dup");
    await machine.ok(["-pthread", "-o", emulator, join(import.meta.dir, "dev_fd_as_dup.c")], { command: ["cc"] });
    const compilerOptions = { experimentalDecorators: true, paths: { "@/*": ["./src/*"] } };
    machine.write("app/tsconfig.json", JSON.stringify({ compilerOptions }));
    machine.write("app/package.json", "{}");
    machine.write("app/src/one.ts", "export const one = 1;");
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  test("a second reader of the file gets nothing", async () => {
    const script = `exec 7<"$0"; cat /dev/fd/7; cat /dev/fd/7`;
    const { stdout } = await machine.ok(["sh", "-c", script, machine.write("text", "once")], { command: [emulator] });
    expect(stdout).toBe("once");
  });

  test("a deploy heeds the short names and the decorators of tsconfig.json", async () => {
    const source = `${DECORATED} export function get(): string { return one + " " + kind; }`;
    await cell("deploy", machine.write("app/deployed.ts", source));
    expect(await machine.call<string>("deployed", "get")).toBe("1 experimental");
  });

  test("cell run heeds them, also in threads that start together", async () => {
    machine.write("app/src/thread.ts", `${DECORATED} postMessage(one + " " + kind);`);
    const source = `${DECORATED}
      const ask = () => new Promise((resolve) => {
        const thread = new Worker(new URL("./src/thread.ts", import.meta.url));
        thread.onmessage = ({ data }) => resolve(data);
        thread.onerror = ({ message }) => resolve(message);
      });
      console.log(JSON.stringify([one + " " + kind, ...await Promise.all([ask(), ask(), ask()])]));
      process.exit(0);`;
    const { stdout } = await cell("run", machine.write("app/program.ts", source));
    expect(JSON.parse(stdout)).toEqual(Array(4).fill("1 experimental"));
  });

  test("macros import by short names", async () => {
    const names = ["a", "b", "c", "d"];
    for (const name of names) {
      machine.write(`app/src/${name}_macro.ts`, `import { one } from "@/one"; export const made = () => one;`);
      machine.write(
        `app/src/${name}.ts`,
        `import { made } from "./${name}_macro.ts" with { type: "macro" };
        export const ${name} = made();`,
      );
    }
    const imports = names.map((name) => `import { ${name} } from "@/${name}";`).join("\n");
    await cell(
      "deploy",
      machine.write("app/summed.ts", `${imports}\nexport const get = (): number => ${names.join("+")};`),
    );
    expect(await machine.call<number>("summed", "get")).toBe(4);
  });
});
