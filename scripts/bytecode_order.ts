/**
 * Rewrites scripts/bytecode.order: `bun scripts/bytecode_order.ts BINARY`. Each process that ends with BUN_BYTECODE_ORDER_OUT
 * set writes down what it has used. The profiles are joined, the shortest-lived commands first.
 */
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { freePort } from "../bench/harness/mod.ts";
import { killHomeProcesses, until } from "../test/harness/mod.ts";
import { BYTECODE_ORDER } from "./build.ts";

/** The format's version, and the functions, modules and strings that were used. The other lines list a megabyte of unused code. */
const KEPT_LINE = /^(?:v\d+$|[FMS] )/;
const CALL = ["call", "hello", "greet", "name=World"];

const binary = resolve(process.argv[2] ?? "dist/cell");
const folder = mkdtempSync(join(tmpdir(), "cell-order-"));
const home = join(folder, "home");
const profileFolders: string[] = [];

/** Makes the folder for the next profiles, and returns the pattern of their paths. */
function nextProfilePath(): string {
  const profiles = join(folder, String(profileFolders.length));
  mkdirSync(profiles);
  profileFolders.push(profiles);
  return join(profiles, "%p");
}

/** Starts a command. With `records`, it and the processes that it starts, except workers, leave a profile each. */
function start(args: string[], { records }: { records: boolean }): Bun.Subprocess<"ignore", "ignore", "pipe"> {
  const env: Record<string, string | undefined> = { ...process.env, CELL_HOME: home };
  if (records) env["BUN_BYTECODE_ORDER_OUT"] = nextProfilePath();
  return Bun.spawn([binary, ...args], { cwd: folder, env, stdin: "ignore", stdout: "ignore", stderr: "pipe" });
}

async function run(args: string[], options: { records: boolean }): Promise<void> {
  const child = start(args, options);
  if (await child.exited !== 0) throw new Error(`cell ${args.join(" ")} failed:\n${await child.stderr.text()}`);
}

async function callServiceOfRun(options: { records: boolean }): Promise<void> {
  const service = start(["run", "hello.ts"], options);
  await until(async () => await start(CALL, { records: false }).exited === 0, "an answer of hello");
  service.kill();
  await service.exited;
}

/** Records the processes that run for good on a machine with an application, so that they map fewer pages. */
async function recordApplication(): Promise<void> {
  await run(["new", "shop", "--app"], { records: false });
  const [http, ...others] = ["http", "consul", "dns", "public-http", "public-https"]
    .map((name) => [`--${name}`, `127.0.0.1:${freePort()}`] as const);
  await run(["up"], { records: true });
  for (
    const args of [["gateway", "--no-tokens", "--public", ...http!, ...others.flat()], ["consensus"], ["shop/notes"], [
      "shop/web",
    ]]
  ) {
    await run(["deploy", ...args, "--env", `BUN_BYTECODE_ORDER_OUT=${nextProfilePath()}`], { records: false });
  }
  await run(["call", "shop-web", "addNote", "text=milk"], { records: false });
  await until(
    async () => (await fetch(`http://${http![1]}`, { headers: { host: "shop-web.localhost" } })).ok,
    "the page",
  );
  await run(["down"], { records: false });
}

/** The compiler comes last, so that it lies apart from the commands that do not load it. */
async function recordReading(): Promise<void> {
  const tagged = "/** @expand codegen.pydantic */\nexport interface Order { item: string; cents?: number }\n";
  writeFileSync(join(folder, "order.ts"), tagged);
  await run(["expand", "order.ts"], { records: true });
}

try {
  copyFileSync(join(import.meta.dir, "../examples/hello.ts"), join(folder, "hello.ts"));
  // The first runs load the TypeScript compiler, which must not lie among the short commands.
  await callServiceOfRun({ records: false });
  await run(["up"], { records: false });
  await run(["deploy", "hello.ts"], { records: false });
  for (const args of [["--version"], CALL, [...CALL, "--timeout", "10s"], ["ps"]]) await run(args, { records: true });
  await run(["down"], { records: false });
  await callServiceOfRun({ records: true });
  await run(["up"], { records: true });
  await run(CALL, { records: false });
  await run(["down"], { records: false });
  await recordApplication();
  await recordReading();
  const profiles = profileFolders.flatMap((path) => readdirSync(path).map((file) => join(path, file)));
  const lines = new Set(profiles.flatMap((path) => readFileSync(path, "utf8").split("\n")));
  writeFileSync(BYTECODE_ORDER, [...lines].filter((line) => KEPT_LINE.test(line)).join("\n") + "\n");
  console.error(`wrote ${BYTECODE_ORDER} from ${profiles.length} processes`);
} finally {
  await killHomeProcesses(home);
  rmSync(folder, { recursive: true, force: true });
}
