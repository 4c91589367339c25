/** Ordinary accidents of a machine: a full disk, a folder that is gone, an odd path, a proxy, too many connections. */
import { expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { BINARY, Machine, until } from "../harness/mod.ts";

const HELLO = `export function greet(): string { return "hello"; }`;

/** Runs `cell` behind commands of a shell. */
const behind = (commands: string) => ({ command: ["bash", "-c", `${commands}; exec "$0" "$@"`, BINARY] });

test.concurrent.if(existsSync("/dev/full"))("help and version fail in one line if stdout is full", async () => {
  await using machine = new Machine();
  for (const args of [["--help"], ["--version"], ["ps", "--help"], ["token", "create", "--help"]]) {
    const { exit, stderr } = await machine.cell(args, behind("exec >/dev/full"));
    expect({ args, exit, stderr }).toEqual({ args, exit: 1, stderr: expect.stringMatching(/^error: ENOSPC.*\n$/) });
  }
});

test.concurrent("cell new can be repeated after the disk took only some of its files", async () => {
  await using machine = new Machine();
  for (const kibibytes of [0, 1]) {
    expect((await machine.cell(["new", "shop"], behind(`trap "" XFSZ; ulimit -f ${kibibytes}`))).exit).toBe(1);
    const entries = readdirSync(join(machine.folder, "shop"), { recursive: true, withFileTypes: true });
    expect(entries.filter((entry) => entry.isFile()).map(({ name }) => name)).toEqual([]);
  }
});

test.concurrent("a command that needs its removed working folder says so, and makes nothing", async () => {
  await using machine = new Machine();
  const shop = join(machine.folder, "shop");
  for (const args of [["new", "shop", "--in", shop], ["expand"]]) {
    const { exit, stderr } = await machine.cell(args, behind("mkdir gone; cd gone; rmdir ../gone"));
    expect({ args, exit, stderr }).toEqual({
      args,
      exit: 1,
      stderr: 'error: the working folder was removed. Change to another one, or to its replacement: cd "$PWD"\n',
    });
  }
  expect(existsSync(shop)).toBe(false);
});

test.concurrent("a source whose path the runtime cannot load is refused", async () => {
  await using machine = new Machine();
  machine.write("CORP\\ada/hello.ts", HELLO);
  machine.write("why?/hello.ts", HELLO);
  expect((await machine.cell(["run", "CORP\\ada/hello.ts"])).stderr).toContain("has a backslash in it");
  expect((await machine.cell(["run", "why?/hello.ts"])).stderr).toContain("has a question mark in it");
});

test.concurrent("a home whose path the runtime cannot load refuses a deploy before it is stored", async () => {
  await using machine = new Machine();
  mkdirSync(join(machine.folder, "why?"), { mode: 0o700 });
  symlinkSync("why?", machine.home);
  await machine.cell(["up"]);
  const { exit, stderr } = await machine.cell(["deploy", machine.write("hello.ts", HELLO)]);
  expect(stderr).toMatch(/has a question mark in it.*CELL_HOME/);
  expect(stderr).not.toContain("stays deployed");
  expect(exit).toBe(1);
});

test.concurrent("an agent outlives its TMPDIR and its log file", async () => {
  await using machine = new Machine();
  const env = { TMPDIR: join(machine.folder, "session") };
  mkdirSync(env.TMPDIR);
  await machine.cell(["up"], { env });
  rmSync(env.TMPDIR, { recursive: true });
  rmSync(join(machine.home, "logs/nucleus.log"));
  const source = `import { existsSync } from "node:fs"; import { tmpdir } from "node:os";
    export function hasTemporaryFolder(): boolean { return existsSync(tmpdir()); }`;
  await machine.cell(["deploy", machine.write("probe.ts", source)]);
  expect((await machine.cell(["call", "probe", "hasTemporaryFolder"])).stdout).toBe("true\n");
  expect((await machine.cell(["logs", "nucleus"])).stdout).toContain("probe@1");
});

test.concurrent("a build that needs a missing TMPDIR names the variable", async () => {
  await using machine = new Machine();
  machine.write("macro.ts", "export function one() { return 1; }");
  const source = `import { one } from "./macro.ts" with { type: "macro" }; export function f() { return one(); }`;
  await machine.cell(["up"]);
  const env = { TMPDIR: join(machine.folder, "gone") };
  expect((await machine.cell(["deploy", machine.write("built.ts", source)], { env })).stderr).toContain("Set TMPDIR");
});

test.concurrent("spans for a collector on this machine pass no proxy", async () => {
  await using machine = new Machine();
  const reached: string[] = [];
  const listen = (name: string) =>
    Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response(String(reached.push(name))) });
  using proxy = listen("proxy");
  using collector = listen("collector");
  const env = {
    http_proxy: proxy.url.href,
    OTEL_EXPORTER_OTLP_ENDPOINT: collector.url.href,
    OTEL_TRACES_SAMPLER: "always_on",
    OTEL_BSP_SCHEDULE_DELAY: "10",
  };
  await machine.start(["run", machine.write("hello.ts", HELLO)], { env }).serving();
  await machine.cell(["call", "hello", "greet"]);
  await until(() => reached.length > 0, () => "a batch of spans");
  expect(reached[0]).toBe("collector");
});

test.concurrent("a caller without a free descriptor is told so, and that its call did not start", async () => {
  await using machine = new Machine();
  await machine.serve("hello.ts", HELLO);
  const script = `import { closeSync, openSync } from "node:fs"; import { connect } from "cell";
    await connect("absent").catch(() => {});
    const taken: number[] = [];
    try { for (;;) taken.push(openSync("/dev/null", "r")); } catch {}
    const error = await connect("hello").catch((thrown) => thrown);
    for (const fd of taken) closeSync(fd);
    console.log(error.code, error.data?.started, error.message);`;
  const { stdout } = await machine.cell(["run", machine.write("script.ts", script)], behind("ulimit -n 200"));
  expect(stdout).toMatch(/^RESOURCE_EXHAUSTED false .*too many open files/);
});
