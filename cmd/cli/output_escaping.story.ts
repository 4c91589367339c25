import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CommandMachine } from "../../test/harness/mod.ts";
import { PtyCommand } from "../testing/pty_command.ts";

/** Begins a sequence that a terminal obeys. */
const ESCAPE = "\x1b";
/** It sets a title, clears the screen, paints, and turns text around. */
const STEERING = "\x1b]0;x\x07\x1b[2J\x1b[32mup\x9b2J\x7f\u202eabc\u2066\rz";
const SHOWN = "\\u001b]0;x\\u0007\\u001b[2J\\u001b[32mup\\u009b2J\\u007f\\u202eabc\\u2066\\u000dz";
const LITERAL = JSON.stringify(STEERING);
const SOURCE = `import { CellError } from "cell";
/** Documented ${STEERING.replace("\r", "")} here. */
export function text(): string { return ${LITERAL}; }
export function bytes(): Uint8Array { return new TextEncoder().encode(${LITERAL}); }
export async function* texts(): AsyncGenerator<string> { yield ${LITERAL}; }
export function fail(): void { throw new CellError("ABORTED", ${LITERAL}, { data: { why: ${LITERAL} } }); }
export function take(value: { [name: string]: ${LITERAL} | "other" }): void {}
`;

let machine: CommandMachine;
beforeAll(async () => {
  machine = new CommandMachine();
  await machine.serve("foreign.ts", SOURCE);
});
afterAll(async () => {
  await machine[Symbol.asyncDispose]();
});

test("a terminal is shown the control characters of others, and obeys the styles of cell alone", async () => {
  const commands = [
    ["call", "foreign", "text"],
    ["call", "foreign", "text", "--raw"],
    ["call", "foreign", "bytes", "--raw"],
    ["call", "foreign", "texts"],
    ["call", "foreign", "texts", "--raw"],
    ["call", "foreign", "fail"],
    ["call", "foreign", "take", `value.x=${STEERING}y`],
    ["call", "foreign", STEERING],
    ["describe", "foreign"],
    ["describe", "foreign", "--json"],
    ["check", "foreign.ts", `${STEERING}.ts`],
    ["top", "--once"],
    [STEERING],
  ];
  await Promise.all(commands.map(async (args) => {
    await using terminal = new PtyCommand(machine, args, { columns: 1000, env: { NO_COLOR: "" } });
    await terminal.exited();
    await terminal.shows(args[0] === "top" ? "foreign" : "\\u001b[32mup\\u009b2J");
    const own = terminal.sent.replace(new RegExp(`${ESCAPE}\\[(?:1|2|22|31|32|33|36|39)m`, "g"), "");
    expect(own.replace(/[\r\n\t]/g, ""), args.join(" ")).not.toMatch(/[\p{Cc}\u202e\u2066]/u);
  }));
});

test("a pipe gets the answer of `call --raw` as it is; JSON, errors and descriptions have no control characters", async () => {
  const call = (...args: string[]) => machine.cell(["call", "foreign", ...args]);
  expect((await call("text", "--raw")).stdout).toBe(`${STEERING}\n`);
  expect((await call("texts", "--raw")).stdout).toBe(`${STEERING}\n`);
  expect((await call("bytes", "--raw")).stdout).toBe(STEERING);
  const { stdout } = await call("text");
  expect(JSON.parse(stdout)).toBe(STEERING);
  expect(stdout).not.toMatch(/(?!\n)[\p{Cc}\u202e\u2066]/u);
  expect((await call("fail")).stderr).toStartWith(`error: ABORTED: ${SHOWN}\n`);
  expect((await machine.cell(["describe", "foreign"])).stdout).not.toMatch(/(?!\n)[\p{Cc}\u202e\u2066]/u);
});

test("all text leaves the commands through the writers, which show control characters", () => {
  const writers = ["stdout.ts", "stderr.ts", "alternate_screen.ts", "progress_line.ts"];
  // Help and version have nothing of others in them, and the ssh server writes frames, never to a terminal.
  const passing = ["command.ts", "main_entry.ts", "ssh_server/serve.ts"];
  for (const file of new Bun.Glob("**/*.ts").scanSync(join(import.meta.dir, ".."))) {
    if (/test|\.story\./.test(file) || [...writers, ...passing].some((name) => `/${file}`.endsWith(`/${name}`))) {
      continue;
    }
    const source = readFileSync(join(import.meta.dir, "..", file), "utf8");
    expect(source, file).not.toMatch(/\bconsole\.|\bwriteSync\(|Bun\.stdout|process\.std(?:out|err)\.write/);
  }
});

test.skipIf(process.platform !== "linux")(
  "an argument that is no UTF-8 is refused, since its letters would be lost",
  async () => {
    const [call, put, written] = await Promise.all([
      machine.bash(String.raw`cell call foreign take $'value.gr\xf6n=other'`),
      machine.bash(String.raw`cell kv put --json key $'\xff'`),
      machine.bash('cell call foreign take \'{"\uFFFD":"other"}\''),
    ]);
    expect([call.exit, put.exit, written.exit]).toEqual([2, 2, 0]);
    expect(call.stderr).toContain("argument 4: it is not UTF-8");
    expect(put.stderr).toContain("argument 5: it is not UTF-8");
  },
);

test("the arguments of a script are the script's matter, also those that are no UTF-8", async () => {
  machine.write("script.ts", "console.log(process.argv.at(-1));");
  expect(await machine.bash(String.raw`cell run script.ts $'gr\xf6n'`)).toMatchObject({
    exit: 0,
    stdout: "gr\uFFFDn\n",
  });
});

test("the version ends quietly when its reader has gone", async () => {
  const closed = "mkfifo gone; exec 3<>gone 4>gone 3<&-";
  expect(await machine.bash(`${closed}; cell --version >&4`)).toMatchObject({ exit: 0, stderr: "" });
});
