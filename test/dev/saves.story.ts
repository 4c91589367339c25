import { expect, test } from "bun:test";
import { DevMachine } from "./dev_machine.ts";

const TEST_MS_MAX = 240_000;
const MIGRATION = `import { appendFileSync } from "node:fs";
import { STEP } from "./step.ts";
appendFileSync("runs", STEP);
`;

function entry(edit: number): string {
  return `import { readFileSync } from "node:fs";
import "./step.ts";
export function runs(): string { return "${edit}:" + readFileSync("runs", "utf8") + "."; }
export async function* feed(): AsyncGenerator<string> {
  for (;; await Bun.sleep(100)) yield "open";
}
`;
}

test("a save waits neither for an unchanged migration nor for an open stream", async () => {
  await using machine = new DevMachine();
  machine.save({
    "cell.toml": '[cell]\nbefore_release = ["./migrate.ts"]\ndrain_timeout = "1h"\n[cell.data]\n',
    "index.ts": entry(1),
    "migrate.ts": MIGRATION,
    "step.ts": 'export const STEP = "a";',
  });
  await machine.dev();
  const feed = machine.start(["call", "shop", "feed"], { env: { CELL_HOME: machine.devHome } });
  await feed.until(() => feed.stdout.includes("open"), "the stream");
  machine.save({ "index.ts": entry(2) });
  await machine.untilAnswer("shop", "runs", "2:");
  expect((await machine.inDev("call", "shop", "runs")).stdout).toContain("2:a.");

  machine.save({ "step.ts": 'export const STEP = "b";' });
  await machine.untilAnswer("shop", "runs", "2:ab.");
  machine.save({ ".env": "DATABASE=other\n" });
  await machine.untilAnswer("shop", "runs", "2:abb.");
  machine.save({ ".env": "#".repeat(2 ** 21) });
  await machine.untilSaid(`error: ${machine.root}/.env: the file is too long`);
}, TEST_MS_MAX);

test("the services of one source share a build, and a generated secret that outlasts the session", async () => {
  await using machine = new DevMachine();
  const settings =
    `[cell]\nsource = "../.."\nbuild = ["sh", "build.sh"]\nfiles = ["out"]\ncommand = ["sh", "out/run.sh"]
    env = { URL = { template = "pg://:\${KEY}@db" } }\n`;
  const program = (word: string): string => `touch rows; echo "${word} $URL"; exec sleep 999`;
  machine.save({
    "cell.toml": '[app]\ngenerated_secrets = ["KEY"]\n',
    ".gitignore": "out\n",
    ".env": "KEY=\nOTHER=${KEY}\n",
    "build.sh": "mkdir -p out; cp run.sh out; printf x >>out/builds",
    "run.sh": program("one"),
    "services/web/cell.toml": settings,
    "services/worker/cell.toml": settings,
  });
  const dev = await machine.dev();
  await machine.untilSaid(".env:2: the value of OTHER has a ${");
  machine.save({ "run.sh": program("two") });
  const urls = (): string[] => (dev.stdout + dev.stderr).match(/two pg:\/\/:[0-9a-f]{64}@db/g) ?? [];
  await dev.until(() => urls().length === 2, "both services");
  expect(urls()[0]).toBe(urls()[1]!);
  expect(await Bun.file(`${machine.root}/out/builds`).text()).toBe("xx");
  await dev.kill();
  await machine.dev();
  await machine.untilSaid(urls()[0]!);
}, TEST_MS_MAX);
