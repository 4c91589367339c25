import { afterAll, beforeAll, expect, test } from "bun:test";
import type { RouteSample } from "../../cmd/call/route_sampler.ts";
import { until } from "../harness/mod.ts";
import { Load, NodeMachine } from "../agent/harness/mod.ts";

/** The first instance takes ten times as long as the others, and the third one fails `flaky`. */
const MIXED = `import { method } from "cell";
const number = Number(process.env.CELL_INSTANCE!.split("@")[1]);
export async function work() { await Bun.sleep(number === 1 ? 100 : 10); return number; }
export function flaky() { if (number === 3) throw new Error("broken"); return number; }
export const safe = method({ idempotent: true }, async () => { await Bun.sleep(1); return number; });
export function home(user: string) { return number; }
`;

let machine: NodeMachine;

beforeAll(async () => {
  machine = await NodeMachine.up({ heartbeat: "30s" });
  await machine.deploy("mixed", MIXED, ["--instances", "3"]);
});

afterAll(() => machine[Symbol.asyncDispose]());

/** Looks until all three instances are connected and `holds`. */
function untilRoute(args: string[], what: string, holds: (look: RouteSample) => boolean): Promise<RouteSample> {
  let last: RouteSample | undefined;
  return until(async () => {
    last = await machine.json<RouteSample>(["route", "mixed", ...args, "--json"]);
    return last.instances.length === 3 && holds(last) ? last : undefined;
  }, () => `${what}; the last look was ${JSON.stringify(last)}`);
}

test("cell route beside a busy caller shows shares that follow what the instances can do", async () => {
  await using _load = await Load.start("mixed", { method: "work", callers: 16 });
  const look = await untilRoute(
    [],
    "the slow instance to get the least",
    ({ shareOf, instances: [slow, ...others] }) =>
      shareOf === "all callers" && others.every(({ share }) => share > 3 * slow!.share),
  );
  expect(look).toMatchObject({ service: "mixed", strategy: "adaptive", listed: 3, unreachable: [] });
  expect(look.instances[1]).toMatchObject({ instance: "mixed@2", breaker: "closed", ejectedUntil: null, weight: 1 });
});

test("cell route with a method shows the breaker of an instance that fails it", async () => {
  const { stdout } = await until(async () => {
    const finished = await machine.ok(["route", "mixed", "flaky", "--strategy", "Round_Robin"]);
    return finished.stdout.includes("open for") ? finished : undefined;
  }, "a breaker to open");
  expect(stdout).toMatch(
    /^INSTANCE +VIA +LATENCY +IN FLIGHT +LOAD +HEALTH +BREAKER +WEIGHT +CALLS\/S +ERRORS\/S +SHARE\n/,
  );
  expect(stdout).toMatch(/^mixed@3 .* open for \d+ s: failures in a row /m);
  expect(stdout).toContain("mixed: round-robin; shares of this command's picks");
});

test("cell call -v says on stderr who answered and where the time went", async () => {
  const { stdout, stderr } = await machine.ok(["call", "-v", "mixed", "safe"]);
  expect(stderr).toMatch(new RegExp(`^attempt 1: mixed@${stdout.trim()} answered over a unix socket\n`));
  expect(stderr).toMatch(/\n {2}finding .+s, connecting .+s, transport .+s, (queue .+s, )?handler [\d.]+ [mu]?s\n$/);
});

test("a strategy that does not exist is wrong usage, with the near name", async () => {
  const { exit, stderr } = await machine.cell(["call", "mixed", "safe", "--strategy", "fastets"]);
  expect([exit, /found "fastets"\. Did you mean fastest\?/.test(stderr)]).toEqual([2, true]);
});

test("idempotent calls go on while an instance is stopped, and none is left waiting for it", async () => {
  const [stopped] = await machine.pids("mixed");
  await using load = await Load.start("mixed", { method: "safe" });
  await until(() => load.results.size === 3 && load.answered > 300, "all instances to answer");
  process.kill(stopped!, "SIGSTOP");
  try {
    await load.more(500);
    await load.stop();
  } finally {
    process.kill(stopped!, "SIGCONT");
  }
  expect(load.failures).toEqual([]);
});

test("a node's weight reaches callers without a restart", async () => {
  machine.write("home/node.toml", '[node]\nid = "test"\nheartbeat = "30s"\nweight = 2.5\n');
  await untilRoute([], "the new weight", ({ instances }) => instances.every(({ weight }) => weight === 2.5));
});

test("[cell.routing] counts for all callers of a service, and a caller's [cell.routing.NAME] wins", async () => {
  machine.write("sticky/cell.toml", '[cell.routing]\nstrategy = "consistent-hash"\nkey = "user"\n');
  await machine.ok(["deploy", machine.write("sticky/sticky.ts", MIXED), "--instances", "3"]);
  const homes = await Promise.all([1, 2, 3, 4].map(() => machine.call<number>("sticky", "home", "ada")));
  expect(new Set(homes).size).toBe(1);
  machine.write("sticky/cell.toml", '[cell.routing]\nkey = "usr"\n');
  expect((await machine.ok(["deploy", machine.write("sticky/sticky.ts", MIXED), "--name", "typo"])).stderr).toContain(
    "no method has a parameter or field named usr",
  );
  machine.write("front/cell.toml", '[cell.routing.sticky]\ninject_error = "unavailable"\n');
  const source = 'import { connect } from "cell";\n' +
    'export async function ask() { return await (await connect("sticky")).call<number>("home", ["ada"]); }\n';
  await machine.ok(["deploy", machine.write("front/front.ts", source)]);
  expect((await machine.cell(["call", "front", "ask"])).stderr).toContain("this error is injected");
});

test("a canary gets its share of the calls, and the release after it is no canary", async () => {
  const version = (name: string) => `export function version(): string { return "${name}"; }\n`;
  await machine.deploy("shop", version("old"));
  const client = await machine.connect("shop");
  const newOf = async (calls: number) =>
    (await Promise.all(Array.from({ length: calls }, () => client.call("version", [])))).filter((one) => one === "new")
      .length;
  const swap = (...flags: string[]) => machine.ok(["swap", "shop", machine.write("shop.ts", version("new")), ...flags]);
  await swap("--canary", "5%", "--observe", "10m", "--detach");
  await until(async () => await newOf(100) > 0, "the canary to get a call");
  expect(await newOf(1_000)).toBeWithin(49, 52);
  await swap("--env", "OTHER=1", "--observe", "0");
  expect(await newOf(100)).toBe(100);
});
