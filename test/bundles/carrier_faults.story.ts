import { describe, expect, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { until, whyNoLan } from "../harness/mod.ts";
import { FarPair, numbersSeenBy, publish, recorderSource, seenBy } from "./far_pair.ts";

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, index) => from + index);

describe.skipIf(whyNoLan() !== undefined || lacksTools("faketime"))("bundles", () => {
  test.concurrent("small bundles arrive out of order, the urgent events first, and a link takes over", async () => {
    await using pair = new FarPair();
    const { earth, mars } = pair;
    await pair.join();
    await mars.deploy("rover", recorderSource("command"));
    await mars.deploy("brake", recorderSource("stop", "one", ', priority: "high"'));
    await pair.separate();
    await pair.carry(mars);
    await publish(earth, "command", "arm", range(0, 60));
    await publish(earth, "stop", "all", [0]);

    const first = await pair.export(earth, "--max-size", "3KB");
    const second = await pair.export(earth, "--max-size", "3KB");
    for (const { path, bytes } of [first, second]) expect(statSync(path).size).toBe(bytes);
    expect(Math.max(first.bytes, second.bytes)).toBeLessThanOrEqual(3 * 1024);
    expect(await pair.import(second)).toMatchObject({ events: second.events, eventsLeft: second.events });
    expect(seenBy(mars, "rover")).toEqual([]);
    expect(await pair.import(first)).toMatchObject({ events: first.events, eventsLeft: 0 });
    await numbersSeenBy(mars, "brake", 1);
    expect(await pair.import(first)).toMatchObject({ events: 0, records: 0 });

    const call = await earth.cell(["call", "rover", "ping"]);
    expect([call.exit, call.stderr]).toEqual([
      3,
      expect.stringContaining("rover runs on mars, which only bundles reach"),
    ]);

    const late = await pair.export(earth);
    await publish(earth, "command", "arm", range(60, 70));
    pair.reconnect();
    expect(await numbersSeenBy(mars, "rover", 70)).toEqual(range(0, 70));
    expect(await pair.import(late)).toMatchObject({ events: 0 });
  }, 3 * MINUTE);

  test.concurrent("a bundle that is damaged, for another node or of a removed node changes nothing", async () => {
    await using pair = new FarPair({ hasClock: true });
    const { earth, mars } = pair;
    await pair.join();
    await mars.deploy("rover", recorderSource("command"));
    await pair.separate();
    await publish(earth, "command", "a-key-in-clear-text", [0, 1]);
    pair.advance(2 * DAY);
    const bundle = await pair.export(earth);
    const health = await earth.ok(["health"]);
    expect(health.stdout + health.stderr).toContain(
      "rover.record has 2 events waiting for mars, the oldest for 2 days",
    );

    const whole = readFileSync(bundle.path);
    expect(whole.includes("a-key-in-clear-text")).toBeFalse();
    const flipped = (at: number): Buffer => whole.with(at, whole.at(at)! ^ 1) as Buffer;
    const broken: [Buffer, RegExp][] = [
      [whole.subarray(0, -20), /it ends within the length of a frame/],
      [flipped(-30), /the bundle is damaged: frame \d+ has changed/],
      [flipped(200), /the bundle's sender/],
      [Buffer.concat([whole, whole]), /extra data follows/],
      [Buffer.from("hi"), /it ends within its start/],
    ];
    for (const [bytes, message] of broken) {
      writeFileSync(`${bundle.path}.bad`, bytes);
      const { exit, stderr } = await mars.cell(["bundle", "import", `${bundle.path}.bad`]);
      expect(stderr).toMatch(message);
      expect(exit).toBeGreaterThan(0);
    }
    expect((await earth.cell(["bundle", "import", bundle.path])).stderr).toContain("the bundle is for the node mars");
    expect((await earth.cell(["bundle", "export", "--for", "mars", "clock"])).stderr).toContain("is no bundle");
    expect((await earth.cell(["bundle", "export", "--for", "mars", "x", "--max-size", "100B"])).stderr).toContain(
      "at least",
    );
    expect(await pair.import(bundle)).toMatchObject({ events: 2 });

    const ofRemoved = await pair.export(mars);
    await earth.ok(["members", "remove", "mars"]);
    expect(await earth.cell(["bundle", "import", ofRemoved.path])).toMatchObject({ exit: 5 });
    // The events that mars has not acknowledged are not lost with it.
    const { handlers } = JSON.parse((await earth.ok(["events", "--json"])).stdout);
    expect(handlers[0].waiting + handlers[0].dead).toBe(2);
  }, 3 * MINUTE);

  test.concurrent("the events for a node that has joined again under a new id reach it", async () => {
    await using pair = new FarPair();
    const { earth, mars } = pair;
    await pair.join();
    await mars.deploy("rover", recorderSource("command"));
    await pair.separate();
    await publish(earth, "command", "arm", [0, 1]);
    await pair.export(earth);
    await publish(earth, "command", "arm", [2]);
    await mars.ok(["down"]);
    for (const name of readdirSync(mars.home).filter((name) => name !== "node.toml")) {
      rmSync(join(mars.home, name), { recursive: true });
    }
    await mars.up();
    await mars.deploy("rover", recorderSource("command"));
    pair.reconnect();
    await mars.ok(["join", await earth.token()]);
    expect(await numbersSeenBy(mars, "rover", 3)).toEqual([0, 1, 2]);
  }, 3 * MINUTE);

  test.concurrent("a node that starts alone never withdraws the handlers of its kept services", async () => {
    await using pair = new FarPair();
    const { earth, mars } = pair;
    await pair.join();
    await earth.deploy("rover", recorderSource("command"), ["--keep", "1", "--where", "node=mars"]);
    await pair.separate();
    // The file has the version of the declaration. A bundle of a moment without handlers would make earth drop events.
    const declared = (): Buffer => readFileSync(join(mars.home, "events/handlers"));
    const before = declared();
    await mars.ok(["down"]);
    await mars.up();
    await mars.ok(["wait", "up", "rover"]);
    expect(declared()).toEqual(before);
  }, 3 * MINUTE);

  test.concurrent("events wait for a kept service between the removal of its only node and the next", async () => {
    await using pair = new FarPair();
    const { earth, mars } = pair;
    await pair.join();
    await earth.deploy("rover", recorderSource("command"), ["--keep", "1", "--where", "node=mars"]);
    await mars.kill();
    await publish(earth, "command", "arm", [0]);
    await earth.ok(["members", "remove", "mars"]);
    await publish(earth, "command", "arm", [1]);
    await earth.ok(["down"]);
    await earth.up();
    await publish(earth, "command", "arm", [2]);
    for (const name of readdirSync(mars.home)) {
      if (name !== "node.toml") rmSync(join(mars.home, name), { recursive: true });
    }
    await mars.ok(["join", await earth.token()]);
    expect(await numbersSeenBy(mars, "rover", 3)).toEqual([0, 1, 2]);
  }, 3 * MINUTE);

  test.concurrent("a release travels whole or not at all, and only a manager's is stored", async () => {
    await using pair = new FarPair({ marsNetwork: ['managers = ["earth"]'] });
    const { earth, mars } = pair;
    earth.configure({ network: ['preset = "local"', "managers = []"] });
    await pair.join();
    await pair.separate();
    await pair.carry(mars);
    await pair.carry(earth);
    const noise = `\nexport const NOISE = "${crypto.getRandomValues(new Uint8Array(20_000)).toBase64()}";`;
    const onMars = ["--keep", "1", "--where", "node=mars", "--env", "WORD=red"];
    const deployed = await earth.deploy("rover", recorderSource("command") + noise, onMars);
    expect(deployed.stderr).toContain("cell bundle export --for mars");

    const small = await pair.export(earth, "--max-size", "8KB");
    expect(small.warnings).toEqual([expect.stringContaining("the release of rover did not fit")]);
    await pair.import(small);
    expect(await mars.ask("kept", "rover")).toBeNull();
    expect(await pair.carry(earth)).toMatchObject({ packages: ["rover"], sealedFiles: 2 });
    await mars.ok(["wait", "up", "rover"]);
    await pair.carry(mars);
    expect(await pair.export(earth)).toMatchObject({ packages: [], sealedFiles: 0 });

    await mars.deploy("intruder", "export function ping(): void {}", ["--keep", "every-node"]);
    expect(await pair.carry(mars)).toMatchObject({ packages: [] });
    await publish(earth, "command", "arm", [0]);
    await pair.carry(earth);
    await until(() => seenBy(mars, "rover")[0]?.[2] === "one/red", "the event");
    expect((await earth.status()).services.map(({ name }) => name)).not.toContain("intruder");
  }, 3 * MINUTE);
});
