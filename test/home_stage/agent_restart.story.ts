/**
 * Visitors of the VPS reach a site on a board while the VPS's agent, which relays their requests, restarts or crashes.
 * The story prints the longest wait of each event, and a soak checks it.
 *
 * @exclusive in a soak
 */
import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";

/** `RestartSec` of the unit. */
const RESTART_DELAY_MS = 1 * SECOND;

const SHOP = `export default {
  async fetch({ url }: Request): Promise<Response> {
    if (url.endsWith("/export")) await Bun.sleep(10_000);
    return new Response("done");
  },
};`;

/** Posts ten requests a second, which the gateway may not repeat. */
const VISITOR = `const fresh = () => ({ open: 0, served: 0, failures: [] as string[], longestMs: 0 });
let tally = fresh();
let timer: ReturnType<typeof setInterval> | undefined;
export async function post(path: string): Promise<string> {
  const asked = { method: "POST", body: "order", headers: { host: "shop.localhost" } };
  return await fetch("http://127.0.0.1:8080" + path, asked).then((response) => response.text()).catch(String);
}
async function visit(path: string): Promise<void> {
  const beganMs = performance.now();
  tally.open++;
  const answer = await post(path);
  tally.open--;
  if (answer === "done") tally.served++;
  else tally.failures.push(answer);
  if (path === "/") tally.longestMs = Math.max(tally.longestMs, Math.round(performance.now() - beganMs));
}
export function begin(firstPath: string): void {
  tally = fresh();
  void visit(firstPath);
  timer = setInterval(() => visit("/"), 100);
}
export async function end(): Promise<{ failures: string[]; longestMs: number }> {
  for (const { served } = tally; tally.served < served + 20 || tally.open > 1;) await Bun.sleep(50);
  clearInterval(timer);
  while (tally.open > 0) await Bun.sleep(50);
  return tally;
}`;

test.skipIf(whyNoHomeStage() !== undefined)(
  "a restart of the VPS's agent fails no request to a board, and a crash only those in flight",
  async () => {
    const options = { network: ['preset = "wan"'] };
    await using stage = await HomeStage.start({ rttMs: 30, nodes: { vps: options, ann: options, bob: options } });
    const vps = stage.node("vps");
    const ann = stage.node("ann");
    ann.write("cell.toml", '[cell]\ndrain_timeout = "1m"\n[cell.http]\n');
    // A sandboxed service does not pass as a visitor of the gateway.
    vps.write("cell.toml", '[cell.capsid]\nsandbox = "off"\n');
    await Promise.all([
      ann.deploy("shop", SHOP),
      vps.deploy("visitor", VISITOR),
      vps.ok(["deploy", "gateway", "--no-tokens"]),
    ]);
    await until(async () => await vps.call("visitor", "post", "/") === "done", "the site");

    const failuresIn = async (name: string, path: string, limitMs: number, event: () => unknown): Promise<string[]> => {
      await vps.ok(["call", "visitor", "begin", path]);
      await event();
      const { failures, longestMs } = await vps.call<{ failures: string[]; longestMs: number }>("visitor", "end");
      console.log(`${name}: ${failures.length} requests failed, and the longest took ${longestMs} ms`);
      if (IS_SOAK) expect(longestMs).toBeLessThan(limitMs);
      return failures;
    };
    const restart = (): Promise<unknown> => vps.ok(["restart", "nucleus"]);
    expect(await failuresIn("a restart", "/", 2 * SECOND, restart)).toEqual([]);
    expect(await failuresIn("a restart during a slow request", "/export", 2 * SECOND, restart)).toEqual([]);
    const failures = await failuresIn("a crash", "/", 5 * SECOND, async () => {
      await vps.killAgent();
      await Bun.sleep(RESTART_DELAY_MS);
      await vps.up();
    });
    expect(failures.filter((answer) => !answer.includes("Bad Gateway"))).toEqual([]);
  },
  5 * MINUTE,
);
