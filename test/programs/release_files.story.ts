/** Each process sees the files of its own release, while all of them share the data folder. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { chownSync, copyFileSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount, textIfReadable } from "../../lib/host/sys/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { COMMAND, CommandMachine, until } from "../harness/mod.ts";

/** Prints a changed file by its relative and its absolute path, and the files that only one release has. */
const LOOK = 'echo $(cat page "$PWD/page" parts/1 parts/2 parts/3 2>/dev/null)';
const USER = 54321;
const lacksMounts = (): boolean => !canMount() && skipsWithout("root that may mount");

let machine: CommandMachine;

beforeAll(async () => {
  machine = new CommandMachine();
  await machine.cell(["up"]);
});
afterAll(() => machine?.[Symbol.asyncDispose]());

/** Deploys a program that records what it sees. Its migration lasts until release 1 has looked again, and fails in release 2. */
function deploy(
  on: CommandMachine,
  name: string,
  release: number,
  table: string,
  command = COMMAND,
): ReturnType<CommandMachine["cell"]> {
  rmSync(join(on.folder, name), { recursive: true, force: true });
  const wait = "n=$(wc -l <seen-1); until [ $(wc -l <seen-1) -gt $((n + 1)) ]; do sleep 0.1; done";
  const files = {
    "cell.toml": `[cell]\ncommand = ["sh", "run.sh"]\nbefore_release = ["sh", "migrate.sh"]\n${table}`,
    "run.sh": `while :; do ${LOOK} >>seen-${release}; sleep 0.2; done`,
    "migrate.sh": `${LOOK} >>migrated; ls parts >listed-${release}; ${release > 1 ? wait : ":"}; [ ${release} != 2 ]`,
    "page": `${release}\n`,
    [`parts/${release}`]: `${release}\n`,
  };
  for (const [file, text] of Object.entries(files)) on.write(`${name}/${file}`, text);
  return on.cell(["deploy", `./${name}`, "--observe", "0"], { command });
}

function linesOf(on: CommandMachine, path: string): string[] {
  return [...new Set(readFileSync(join(on.home, "data", path), "utf8").trim().split("\n"))];
}

for (
  const [name, table, isSkipped] of [
    ["default", "", lacksLevel("bubblewrap")],
    ["strict", "[cell.capsid]", lacksLevel("bubblewrap")],
    ["landlock", '[cell.capsid]\nsandbox = "landlock"', lacksLevel("landlock") || lacksMounts()],
    ["off", '[cell.capsid]\nsandbox = "off"', lacksMounts()],
  ] as const
) {
  test.skipIf(isSkipped)(
    `a refused and an accepted release leave the old one its files; sandbox: ${name}`,
    async () => {
      for (const [release, exit] of [[1, 0], [2, 1], [3, 0]] as const) {
        expect(await deploy(machine, name, release, table))
          .toMatchObject({ exit, stderr: expect.not.stringContaining("releases overlap") });
      }
      expect(["seen-1", "seen-3", "migrated"].map((file) => linesOf(machine, `${name}/${file}`)))
        .toEqual([["1 1 1"], ["3 3 3"], ["1 1 1", "2 2 2", "3 3 3"]]);
      expect(linesOf(machine, `${name}/listed-3`)).toEqual(["3"]);
      await until(() => readdirSync(join(machine.home, "data", name, "parts")).join() === "3", "only the new links");
      expect((await machine.cell(["exec", name, "--", "sh", "-c", LOOK])).stdout).toBe("3 3 3\n");
      await machine.cell(["stop", name]);
    },
  );
}

test.skipIf(lacksLevel("bubblewrap")).each([
  ["written", "plugins/*"],
  ["computed", "$(echo plugins)/*"],
])("a program that opens every file of a %s folder gets its own files and the data", async (name, pattern) => {
  for (const release of [1, 2]) {
    rmSync(join(machine.folder, name), { recursive: true, force: true });
    machine.write(`${name}/cell.toml`, '[cell]\ncommand = ["sh", "-e", "run.sh"]');
    machine.write(`${name}/plugins/v${release}`, `${release}\n`);
    const look = `all=$(cat ${pattern}); echo $all >>seen`;
    machine.write(`${name}/run.sh`, `${look}; echo data >plugins/state; exec sleep 1000`);
    expect(await machine.cell(["deploy", `./${name}`, "--observe", "1s"])).toMatchObject({ exit: 0 });
  }
  expect(linesOf(machine, `${name}/seen`)).toEqual(["1", "data 2"]);
  expect(await machine.cell(["deploy", `./${name}`, "-e", "A=1", "--observe", "0"]))
    .toMatchObject({ exit: 0, stdout: expect.not.stringContaining("had to end first") });
});

test.skipIf(lacksLevel("landlock") || lacksLevel("bubblewrap") || lacksTools("setpriv", "unshare") || lacksMounts())(
  "Landlock keeps the releases of a normal user apart, and leaves them no capability",
  async () => {
    await using own = new CommandMachine();
    const binary = join(own.folder, "cell");
    copyFileSync(COMMAND[0]!, binary);
    chownSync(own.folder, USER, USER);
    const command = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--clear-groups", binary];
    expect(await own.cell(["up"], { command })).toMatchObject({ exit: 0 });
    for (const release of [1, 3]) {
      expect(await deploy(own, "web", release, '[cell.capsid]\nsandbox = "landlock"', command))
        .toMatchObject({ exit: 0, stderr: expect.not.stringContaining("releases overlap") });
    }
    expect([linesOf(own, "web/seen-1"), linesOf(own, "web/seen-3")]).toEqual([["1 1 1"], ["3 3 3"]]);
    const { stdout } = await own.cell(["exec", "web", "--", "grep", "CapPrm", "/proc/self/status"], { command });
    expect(stdout).toMatch(/\s0+\n$/);
    await own.cell(["down"], { command });
  },
);

test.skipIf(canMount() && lacksTools("setpriv"))(
  "without mounts, the files change after before_release has passed",
  async () => {
    await using own = new CommandMachine();
    const withoutMounts = canMount() ? ["setpriv", "--bounding-set=-sys_admin"] : [];
    Bun.spawnSync([...withoutMounts, ...COMMAND, "up"], {
      env: own.environment(),
      stdio: ["ignore", "ignore", "ignore"],
    });
    const table = '[cell.capsid]\nsandbox = "off"';
    expect(await deploy(own, "web", 1, table)).toMatchObject({ exit: 0 });
    expect(await deploy(own, "web", 2, table)).toMatchObject({ exit: 1 });
    expect(linesOf(own, "web/seen-1")).toEqual(["1 1 1"]);
    expect(await deploy(own, "web", 3, table)).toMatchObject({
      exit: 0,
      stderr: expect.stringContaining("releases overlap"),
    });
    expect(["seen-3", "listed-3", "migrated"].map((file) => linesOf(own, `web/${file}`)))
      .toEqual([["3 3 3"], ["3"], ["1 1 1", "2 2 2", "3 3 3"]]);
  },
);

test.skipIf(lacksLevel("bubblewrap"))("a refused write names the setting that allows it", async () => {
  const source = 'import { appendFileSync } from "node:fs";\nappendFileSync(import.meta.dir + "/app.ini", "+");';
  machine.write("typed/typed.ts", `${source}\nexport const f = (): number => 1;`);
  machine.write("typed/app.ini", "desk");
  const setting = 'writable = ["app.ini"]';
  expect(await machine.cell(["deploy", "./typed"])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining(setting),
  });
  machine.write("typed/cell.toml", `[cell]\n${setting}`);
  expect(await machine.cell(["deploy", "./typed"])).toMatchObject({
    exit: 0,
    stderr: expect.not.stringContaining("read-only"),
  });
  expect(textIfReadable(join(machine.home, "data/typed/app.ini"))).toBe("desk+");
});

test.skipIf(process.platform !== "linux")(
  "a program takes over a fixed port that its error does not name",
  async () => {
    const probe = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
    const listen = `require("node:net").createServer().listen(${probe.port}, "127.0.0.1")`;
    probe.stop();
    machine.write("broker/cell.toml", '[cell]\ncommand = ["node", "a.js"]');
    machine.write("broker/a.js", `${listen}.on("error", () => (console.error("Address in use"), process.exit(1)));`);
    for (const options of [["--observe", "0"], ["-e", "A=1", "--observe", "3s"]]) {
      expect(await machine.cell(["deploy", "./broker", ...options])).toMatchObject({ exit: 0 });
    }
  },
);
