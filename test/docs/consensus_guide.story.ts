import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { COMMANDS } from "../../cmd/cli/commands.ts";
import { ROLES } from "../../cmd/roles.ts";
import { WATCHES_MAX } from "../../lib/store/service/watch_stream.ts";
import {
  CHANGES_MAX,
  KEY_BYTES_MAX,
  LEASE_TTL_MS_MIN,
  LEASES_MAX,
  OPERATIONS_MAX,
  SESSIONS_MAX,
  VALUE_BYTES_MAX,
} from "../../lib/store/kv/store_limits.ts";
import { KIB, MIB, SECOND } from "../../lib/base/mod.ts";
import { DEFAULT_SETTINGS } from "../../lib/store/kv/store_settings.ts";
import { CommandMachine } from "../harness/mod.ts";

const GUIDE = ["cluster/store", "cluster/store-members"]
  .map((page) => readFileSync(join(import.meta.dir, `../../docs/${page}.md`), "utf8")).join("\n");
const LIMITS = readFileSync(join(import.meta.dir, "../../docs/reference/limits.md"), "utf8");

/** What a section says up to the next one. */
function section(page: string, title: string): string {
  return page.split(/^##? /m).find((text) => text.startsWith(`${title}\n`)) ?? "";
}

/** The rows of the tables in a text, without titles. */
function rowsOf(text: string): string[][] {
  return [...text.matchAll(/^\| (.*) \|$/gm)].map(([, row = ""]) => row.split("|").map((cell) => cell.trim()))
    .filter(([first = ""]) => !first.startsWith("--"));
}

test("what the guide shows is what is printed", async () => {
  await using machine = new CommandMachine();
  const [, session = ""] = /```console\n([\s\S]*?)```/.exec(GUIDE) ?? [];
  const steps = session.split(/^\$ /m).slice(1).map((step) => step.split(/\n([\s\S]*)/));
  expect(steps.length).toBeGreaterThan(5);
  for (const [line = "", printed = ""] of steps) {
    expect(await machine.bash(line), line).toMatchObject({ exit: 0, stdout: printed });
  }

  const [, script = ""] = /```ts\n([\s\S]*?)```/.exec(GUIDE) ?? [];
  expect(await machine.cell(["run", machine.write("script.ts", script)])).toMatchObject({ exit: 0, stdout: "blue\n" });

  const rules = [...section(GUIDE, "Access").matchAll(/^ {4}(.*)$/gm)].map(([, line = ""]) => line);
  expect(rules).toHaveLength(4);
  expect((await machine.bash(rules[0]!.replace("caller=cell", "caller=cel"))).stderr).toContain("caller=cell");
  for (const line of rules) expect(await machine.bash(line), line).toMatchObject({ exit: 0 });
  expect((await machine.cell(["kv", "get", "color"])).stdout).toBe("red\n");
  expect((await machine.cell(["down"])).exit).toBe(0);
});

test("every command that the guide names is there", () => {
  const named = [...GUIDE.matchAll(/(?:^ {4}|^\$ |`)cell ([a-z]+)\b/gm)].map(([, name = ""]) => name);
  expect(named.length).toBeGreaterThan(30);
  const known = new Set([...COMMANDS, ...ROLES].map(({ name }) => name));
  expect(named.filter((name) => !known.has(name))).toEqual([]);
});

test("the limits are those that the store has", () => {
  const number = (value: number) => value.toLocaleString("en-US");
  const { bytesMax, historyChangesMax, historyBytesMax } = DEFAULT_SETTINGS;
  const limits = section(LIMITS, "The store");
  expect(rowsOf(limits).slice(1).map(([, limit]) => limit)).toEqual([
    `${KEY_BYTES_MAX / KIB} KiB`,
    `${VALUE_BYTES_MAX / MIB} MiB`,
    number(OPERATIONS_MAX),
    number(CHANGES_MAX),
    `${bytesMax / MIB} MiB`,
    number(historyChangesMax),
    number(LEASES_MAX),
    number(SESSIONS_MAX),
    number(WATCHES_MAX),
  ]);
  expect(limits).toContain(`${historyBytesMax / MIB} MiB, \`history_bytes_max\``);
  expect(limits).toContain(`from ${LEASE_TTL_MS_MIN / SECOND} s`);
});
