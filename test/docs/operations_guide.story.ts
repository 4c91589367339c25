import { expect, test } from "bun:test";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { COMMANDS } from "../../cmd/cli/commands.ts";
import { UNIT_TEXT } from "../../cmd/setup/systemd_unit.ts";
import { Machine, processesOf, until } from "../harness/mod.ts";

const ROOT = join(import.meta.dir, "../..");
const GUIDE = readFileSync(join(ROOT, "docs/operating/agent.md"), "utf8");
const UNITS = [UNIT_TEXT, ...[...GUIDE.matchAll(/```ini\n([\s\S]*?)```/g)].map(([, text = ""]) => text)];
const [SYSTEM = "", USER = ""] = UNITS;

/** What a unit sets, by key; the last one counts. */
function settingsOf(unit: string): { [key: string]: string } {
  return Object.fromEntries(
    unit.split("\n").flatMap((line) => {
      const [, key, value = ""] = /^(\w+)=(.*)$/.exec(line) ?? [];
      return key === undefined ? [] : [[key, value]];
    }),
  );
}

test("both systemd units keep services running when one runs out of memory or the agent crashes", () => {
  expect(UNITS).toHaveLength(2);
  for (const unit of UNITS) {
    expect(settingsOf(unit)).toMatchObject({
      KillMode: "process",
      TimeoutStopSec: "30",
      NotifyAccess: "main",
      OOMPolicy: "continue",
      Delegate: "yes",
      Restart: "on-failure",
      Alias: "cell.service",
      SyslogIdentifier: "cell-nucleus",
    });
  }
  expect(settingsOf(SYSTEM)).toMatchObject({
    User: "cell",
    Environment: "CELL_HOME=/var/lib/cell CELL_LOW_PORTS=gateway",
  });
  const user = settingsOf(USER);
  expect(user).toMatchObject({ Environment: "CELL_HOME=%h/.cell", WantedBy: "default.target" });
  expect([user["User"], user["StateDirectory"]]).toEqual([undefined, undefined]);
});

test("a user's unit starts the binary where install.sh puts it", () => {
  const script = readFileSync(join(ROOT, "scripts/install.sh"), "utf8");
  const [, ofUser] = /= 0 \]; then prefix=\S+; else prefix=\$HOME(\S+); fi/.exec(script) ?? [];
  expect(settingsOf(USER)["ExecStart"]).toBe(`%h${ofUser}/bin/cell nucleus`);
});

test("systemd goes on starting an agent that fails at a boot, as it does on a full disk", () => {
  for (const unit of UNITS) expect(settingsOf(unit)).toMatchObject({ StartLimitIntervalSec: "0" });
});

test("the journal finds the agent by the name of its process", () => {
  // The journal knows units by the names of their files, not by aliases.
  const files = [...GUIDE.matchAll(/`\S+\/([\w-]+)\.service`/g)].map(([, name]) => name);
  expect(files).toEqual(["cell-nucleus", "cell-nucleus"]);
});

test.skipIf(lacksTools("systemd-analyze"))("systemd understands every line of both units", async () => {
  await using machine = new Machine();
  for (const [scope, unit] of [["--system", SYSTEM], ["--user", USER]] as const) {
    // The binary and the user are not on every machine; everything else is to be understood.
    const here = unit.replace(/^ExecStart=\S+/m, `ExecStart=${machine.binary}`).replace(/^User=.*$/m, "");
    const path = machine.write("cell-test.service", here);
    const checked = await machine.cell([scope, "verify", path], { command: ["systemd-analyze"] });
    expect(checked.stderr.split("\n").filter((line) => line.includes("cell-test.service"))).toEqual([]);
  }
});

test("every command that the guide names is there", () => {
  const shown = GUIDE.replace(/^```ini\n[\s\S]*?```/gm, "");
  const named = [...shown.matchAll(/(?:^ {4}|`)cell ([a-z]+)\b/gm)].map(([, name = ""]) => name);
  expect(named.length).toBeGreaterThan(20);
  const known = new Set(COMMANDS.map(({ name }) => name));
  expect(named.filter((name) => !known.has(name))).toEqual([]);
});

test("while the binary is replaced as the guide and the Makefile do it, every start finds a whole one", async () => {
  await using machine = new Machine();
  const bin = join(machine.folder, "usr/local/bin");
  const binary = join(bin, "cell");
  mkdirSync(bin, { recursive: true });
  copyFileSync(machine.binary, binary);
  const lines = readFileSync(join(ROOT, "docs/operating/upgrading.md"), "utf8").split("\n").filter((line) =>
    /^ {4}(install|mv) .*\/usr\/local\/bin\//.test(line)
  );
  expect(lines).toHaveLength(2);
  const guide = lines.join("\n").replaceAll("/usr/local", join(machine.folder, "usr/local"))
    .replace("cell-new", machine.binary);
  // What `build` makes is there already.
  const make = `make -C ${ROOT} -o build install OUT=${machine.binary} DESTDIR=${machine.folder} PREFIX=/usr/local`;
  for (const script of [guide, make]) {
    let isReplaced = false;
    const replacing = machine.cell(["-ec", script], { command: ["bash"] }).finally(() => (isReplaced = true));
    const exits: number[] = [];
    while (!isReplaced) exits.push((await machine.cell(["--version"], { command: [binary] })).exit);
    expect(await replacing).toMatchObject({ exit: 0 });
    expect(exits.filter((exit) => exit !== 0)).toEqual([]);
    expect(readdirSync(bin)).toEqual(["cell"]);
  }
});

test("the agent is found under its title, however it was started, and commands name the home that they use", async () => {
  await using machine = new Machine();
  const titles = () =>
    processesOf(machine.home).map((pid) => readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0")[0]);
  const foreground = machine.start(["nucleus"]);
  await foreground.until(() => foreground.stderr.includes("nucleus is up"), "the agent to be up");
  if (existsSync("/proc/self/cmdline")) expect(titles()).toEqual(["cell-nucleus"]);
  const looked = await machine.cell(["discover"], { env: { CELL_LOG: "debug" } });
  expect(looked.stderr).toContain(`debug: looking for the nucleus in ${machine.home}/run`);
  expect(looked.stderr).toContain("only this node was looked at");

  const bare = (args: string[]) => machine.cell(args, { env: { CELL_HOME: "" } });
  const note = `note: using ${machine.folder}/.cell, since CELL_HOME is not set; an agent runs in `;
  if (existsSync("/proc/net/unix")) {
    for (const args of [[], ["status"], ["ps"]]) expect((await bare(args)).stderr).toContain(note);
  }
  foreground.signal("SIGTERM");
  expect(await foreground.exited()).toBe(0);
  await machine.cell(["up"]);
  await until(() => !existsSync("/proc/self/cmdline") || titles().includes("cell-nucleus"), "the title of the agent");
  await machine.cell(["down"]);
});
