import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { commandOf } from "../../lib/host/sys/mod.ts";
import { ClusterNode, CommandMachine, type Finished, lacksSsh, SshServer, until } from "../harness/mod.ts";

const HELLO = `export function echo(text: string): string { console.log("echoed"); return text; }
export function size(data: Uint8Array): number { return data.length; }
export function variable(name: string): string { return process.env[name] ?? "unset"; }
export function* lines(count: number): Generator<string> { while (count-- > 0) yield "x".repeat(999); }`;

describe.skipIf(lacksSsh())("--remote", () => {
  const cleanup = new AsyncDisposableStack();
  let vps: ClusterNode, laptop: CommandMachine, ssh: SshServer, env: Record<string, string>;

  async function ok(args: string[], stdin = ""): Promise<Finished> {
    const finished = await laptop.cell(args, { env, stdin });
    expect(finished.exit, finished.stderr).toBe(0);
    return finished;
  }

  function untilServerIsIdle(): Promise<boolean> {
    const left = () => vps.pids().map((pid) => String(commandOf(pid))).filter((line) => /ssh-server|,logs,/.test(line));
    return until(() => left().length === 0, () => `${left()} to end`);
  }

  beforeAll(async () => {
    vps = cleanup.use(new ClusterNode("vps"));
    laptop = cleanup.use(new CommandMachine());
    ssh = cleanup.use(SshServer.of(vps));
    env = { ...ssh.env, CELL_REMOTE: "vps", TMPDIR: join(laptop.folder, "tmp") };
    mkdirSync(env["TMPDIR"]!);
    laptop.write("hello.ts", HELLO);
  });
  afterAll(() => cleanup.disposeAsync());

  test("a deploy names the server's missing agent, and `up` starts one that outlives the connection", async () => {
    const { exit, stderr } = await laptop.cell(["deploy", "hello.ts"], { env });
    expect([exit, stderr]).toEqual([3, expect.stringContaining(`vps: the nucleus is not running in ${vps.home}`)]);
    for (const args of [["deploy", "hello.ts"], ["status"]]) {
      await using command = new PtyCommand(laptop, [...args, "--remote", "vps"], { env: ssh.env });
      await command.shows("add: --remote vps");
      await command.exited();
    }
    await ok(["up"]);
    await untilServerIsIdle();
    expect((await vps.status()).node).toBe("vps");
  });

  test("a time is read in the laptop's zone", async () => {
    const args = ["logs", "nucleus", "--since", "2999-01-01 2pm"];
    const { stderr } = await laptop.cell(args, { env: { ...env, TZ: "Asia/Kathmandu" } });
    expect(stderr).toContain("2999-01-01 14:00:00 +05:45 is in the future");
  });

  test("a deploy takes one login and local files, and leaves nothing but a cache", async () => {
    const logins = ssh.logins();
    await ok([
      "deploy",
      "hello.ts",
      "--keep",
      "1",
      "--observe",
      "0s",
      "--env-file",
      laptop.write("vars", "COLOR=red\n"),
    ]);
    expect(ssh.logins()).toBe(logins + 1);
    expect(await vps.call<string>("hello", "variable", "COLOR")).toBe("red");
    expect(await vps.call<string>("hello", "variable", "CELL_REMOTE")).toBe("unset");
    expect([readdirSync(laptop.home), readdirSync(env["TMPDIR"]!)]).toEqual([["cache"], []]);
  });

  test("arguments, streams and exit codes arrive as they are, whatever the login prints", async () => {
    ssh.addKey("noisy", `command="echo Welcome; echo to vps >&2; eval \\"$SSH_ORIGINAL_COMMAND\\""`);
    const text = `it's $(here) "; *\n`;
    expect(await ok(["--remote=noisy", "call", "hello", "echo", "--raw", `text=${text}`])).toMatchObject({
      stdout: expect.stringContaining(text),
      stderr: "",
    });
    expect((await ok(["call", "hello", "echo", "--", "--remote"])).stdout).toBe('"--remote"\n');
    expect((await ok(["call", "hello", "echo", "-"], '"a"\n"b"\n')).stdout).toBe('"a"\n"b"\n');
    expect((await ok(["call", "hello", "lines", "5000"])).stdout).toHaveLength(5000 * 1002);
    expect(await laptop.cell(["call", "hello", "none"], { env })).toEqual(await vps.cell(["call", "hello", "none"]));
  });

  test("a terminal shows the words of a login while it waits", async () => {
    ssh.addKey("waiting", 'command="echo Welcome; echo Approve this login >&2; cat"');
    await using status = new PtyCommand(laptop, ["status", "--remote", "waiting"], { env });
    await status.shows("waiting: Welcome");
    await status.shows("waiting: Approve this login");
  });

  test("paths are files of the laptop", async () => {
    expect((await ok(["call", "hello", "size", "data=@hello.ts"])).stdout).toBe(`${HELLO.length}\n`);
    await ok(["diff", "hello", "hello.ts"]);
    laptop.write(
      "user.ts",
      'import { echo } from "cell:hello";\nexport const twice = (text: string) => echo(text + text);',
    );
    await ok(["deploy", "user.ts"]);
    expect(await vps.call<string>("user", "twice", "a")).toBe("aa");
    const { file, services } = JSON.parse((await ok(["backup", "vps.backup", "--json"])).stdout);
    expect([file, services, statSync(file).mode & 0o777]).toEqual([
      join(laptop.folder, "vps.backup"),
      ["hello", "user"],
      0o600,
    ]);
  });

  test("a program for another platform is refused", async () => {
    laptop.write("tool/cell.toml", '[cell]\ncommand = ["./tool"]\n');
    const macProgram = Buffer.concat([Buffer.from("cffaedfe0c000001", "hex"), Buffer.alloc(256)]);
    writeFileSync(join(laptop.folder, "tool/tool"), macProgram, { mode: 0o755 });
    const { exit, stderr } = await laptop.cell(["deploy", "tool"], { env });
    expect([exit, stderr]).toEqual([1, expect.stringContaining("the program is for darwin-arm64")]);
  });

  test("a terminal has colours, keys, Ctrl-C and a hidden prompt", async () => {
    await using top = new PtyCommand(laptop, ["top"], { env: { ...env, NO_COLOR: "" } });
    await top.shows("hello");
    await top.shows("\x1b[1m");
    top.press("q");
    expect([await top.exited(), top.isRaw]).toEqual([0, false]);

    await using logs = new PtyCommand(laptop, ["logs", "hello", "-f"], { env });
    await logs.shows("echoed");
    logs.press("\x03");
    await logs.exited();

    await using secret = new PtyCommand(laptop, ["secret", "set", "hello", "TOKEN", "--detach"], { env });
    await until(() => secret.isRaw, "the prompt");
    secret.press("opensesame\r");
    expect(await secret.exited(), secret.sent).toBe(0);
    expect(secret.sent).not.toContain("opensesame");
  });

  test.each(["SIGINT", "SIGKILL"] as const)("nothing stays on the server after %s", async (signal) => {
    const logs = laptop.start(["logs", "hello", "-f"], { env });
    await logs.until(() => logs.stdout.includes("echoed"), "the log");
    logs.signal(signal);
    await logs.exited();
    await untilServerIsIdle();
  });

  test("forward listens on the laptop, and reports a lost connection", async () => {
    laptop.write("db/cell.toml", `[cell]\ncommand = ["${process.execPath}", "db.ts"]\n[cell.tcp]\n`);
    laptop.write("db/db.ts", 'Bun.serve({ hostname: process.env.HOST, fetch: () => new Response("rows") });');
    await ok(["deploy", "db"]);
    await untilServerIsIdle();
    const forward = laptop.start(["forward", "db"], { env });
    await forward.until(() => forward.stdout.endsWith("\n"), "the port");
    expect(await (await fetch(`http://${forward.stdout.trim()}`)).text()).toBe("rows");
    process.kill(vps.pids().find((pid) => String(commandOf(pid)).includes("ssh-server"))!, "SIGKILL");
    expect([await forward.exited(), forward.stderr]).toEqual([3, expect.stringContaining("the connection was lost")]);
  });

  test("the dashboard opens through a tunnel, with a token of the server", async () => {
    await ok(["deploy", "gateway", "--observe=0s", "--http=0", "--consul=false", "--dns=false"]);
    const dashboard = laptop.start(["dashboard"], { env: { ...env, BROWSER: "true" } });
    await dashboard.until(() => dashboard.stdout.endsWith("\n"), "the link");
    const { origin, searchParams } = new URL(dashboard.stdout);
    const headers = { authorization: `Bearer ${searchParams.get("token")}` };
    expect((await fetch(`${origin}/metrics`)).status).toBe(401);
    expect(await (await fetch(`${origin}/metrics`, { headers })).text()).toContain("cell_");
    expect((await (await fetch(`${origin}/_cell/live`, { headers })).body!.getReader().read()).done).toBe(false);
    dashboard.signal("SIGINT");
    expect(await dashboard.exited()).toBe(0);
    await ok(["rm", "gateway"]);
    await untilServerIsIdle();
  });

  test("the store is deployed, and a lock's command and a snapshot are on the laptop", async () => {
    await ok(["deploy", "consensus"]);
    await ok(["lock", "job", "--", "sh", "-c", 'echo "${CELL_REMOTE-unset} $CELL_HOME" > locked']);
    expect(readFileSync(join(laptop.folder, "locked"), "utf8")).toBe(`vps ${laptop.home}\n`);
    await ok(["consensus", "snapshot", "save", "keys.snapshot"]);
    expect(readdirSync(laptop.folder)).toContain("keys.snapshot");
  });

  test("a local command ignores CELL_REMOTE, and its children do not inherit it", async () => {
    laptop.write("script.ts", 'console.log(String(Bun.spawnSync(["env"]).stdout).includes("CELL_REMOTE"));');
    expect((await ok(["run", "script.ts"])).stdout).toBe("false\n");
  });

  test.each([
    ["restore vps.backup", "does not work with CELL_REMOTE"],
    ["gateway", "it would end with the connection"],
    ["new shop --remote vps", "only on this machine"],
    ["deploy gateway --acme-ca roots.pem", "--env GATEWAY_ACME_CA=PATH"],
  ])("cell %s is refused", async (line, reason) => {
    expect(await laptop.cell(line.split(" "), { env })).toMatchObject({
      exit: 2,
      stderr: expect.stringContaining(reason),
    });
  });

  test("an empty CELL_REMOTE is refused", async () => {
    const { exit, stderr } = await laptop.cell(["status"], { env: { ...env, CELL_REMOTE: "" } });
    expect([exit, stderr]).toEqual([2, expect.stringContaining("CELL_REMOTE: expected an ssh host")]);
  });

  test("a failure to connect is one line", async () => {
    using bare = new SshServer({});
    bare.addKey("empty", 'command="/nowhere/cell ssh-server"');
    const failure = async (host: string, PATH = bare.env.PATH): Promise<string> => {
      const { exit, stderr } = await laptop.cell(["status", "--remote", host], { env: { PATH } });
      return `${exit} ${stderr}`;
    };
    expect(await failure("vps", laptop.folder)).toMatch(/^1 .*there is no ssh in PATH.*\n$/);
    expect(await failure("stranger")).toMatch(/^5 .*reaching stranger: .*Permission denied.*\n$/);
    expect(await failure("empty")).toMatch(/^1 .*cell is not installed there.*\n$/);
    writeFileSync(join(bare.folder, "sshd_config"), "broken\n");
    expect(await failure("vps")).toMatch(/^3 error: UNAVAILABLE: reaching vps: .*\n$/);
  });
});
