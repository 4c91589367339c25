import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, MINUTE, seededRandom } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, whyNoLan } from "../harness/mod.ts";
import { type Exported, FarPair, numbersSeenBy, publish, recorderSource, seenBy } from "./far_pair.ts";

const DAYS = 200;
const DAYS_PER_EXCHANGE = 4;
const DAYS_PER_REBOOT = 20;
const DELAY_MS = 20 * MINUTE;
const KEYS = ["arm", "wheel"];

/** Loses a sixth of the bundles, and delivers another sixth again after later ones. */
class Carrier {
  #repeated: Exported[] = [];
  readonly #random = seededRandom(1);

  constructor(private readonly pair: FarPair) {}

  async exchange(): Promise<void> {
    const { pair } = this;
    const bundles = await Promise.all([pair.export(pair.earth), pair.export(pair.mars)]);
    pair.advance(DELAY_MS);
    const stale = this.#repeated.splice(0);
    for (const bundle of bundles) {
      const fate = this.#random();
      if (fate >= 1 / 6) await pair.import(bundle);
      if (fate >= 5 / 6) this.#repeated.push(bundle);
    }
    for (const bundle of stale) await pair.import(bundle);
  }
}

function certificateEndMs(node: ClusterNode): number {
  const pem = readFileSync(join(node.home, "keys/identity.pem"), "utf8");
  return Date.parse(new X509Certificate(pem.slice(pem.indexOf("-----BEGIN CERTIFICATE"))).validTo);
}

test.skipIf(whyNoLan() !== undefined || lacksTools("faketime"))("two nodes live on bundles for 200 days", async () => {
  await using pair = new FarPair({ hasClock: true });
  const { earth, mars } = pair;
  const deployRover = (release: string) =>
    earth.ok([
      "deploy",
      earth.write("rover.ts", recorderSource("command", release)),
      "--keep",
      "1",
      "--where",
      "node=mars",
    ]);
  await pair.join();
  await deployRover("one");
  await earth.ok(["secret", "set", "rover", "WORD"], { stdin: "red" });
  await earth.deploy("ground", recorderSource("reading"));
  await pair.separate();

  const carrier = new Carrier(pair);
  let count = 0;
  for (let day = 0; day < DAYS; day += DAYS_PER_EXCHANGE) {
    if (day === 60) await deployRover("two");
    if (day === 120) await earth.ok(["secret", "set", "rover", "WORD"], { stdin: "blue" });
    // An agent renews its records by a timer that the moved clock does not advance, and at its start.
    if (day % DAYS_PER_REBOOT === 0) {
      await Promise.all([earth, mars].map((node) => node.ok(["down"]).then(() => node.up())));
    }
    const key = KEYS[(day / DAYS_PER_EXCHANGE) % KEYS.length]!;
    const numbers = [count++, count++, count++];
    await Promise.all([publish(earth, "command", key, numbers), publish(mars, "reading", key, numbers)]);
    await carrier.exchange();
    pair.advance(DAYS_PER_EXCHANGE * DAY - DELAY_MS);
    for (const node of [earth, mars]) expect(certificateEndMs(node), `day ${day}`).toBeGreaterThan(pair.nowMs);
  }
  for (const node of [earth, mars, earth]) await pair.carry(node);

  for (const [node, service] of [[mars, "rover"], [earth, "ground"]] as const) {
    await numbersSeenBy(node, service, count);
    const seen = seenBy(node, service);
    expect(seen).toHaveLength(count);
    for (const ofKey of Map.groupBy(seen, ([key]) => key).values()) {
      const numbers = ofKey.map(([, number]) => Number(number));
      expect(numbers).toEqual([...new Set(numbers)].sort((a, b) => a - b));
    }
    const { handlers } = JSON.parse((await node.ok(["events", "--json"])).stdout);
    expect(handlers).toMatchObject([{ waiting: 0, dead: 0 }, { waiting: 0, dead: 0 }]);
  }
  expect([...new Set(seenBy(mars, "rover").map(([, , mark]) => mark))]).toEqual(["one/red", "two/red", "two/blue"]);

  pair.reconnect();
  await earth.ok(["wait", "members", "2", "--timeout", "3m"]);
  await publish(earth, "command", KEYS[0]!, [count]);
  await numbersSeenBy(mars, "rover", count + 1);
}, 10 * MINUTE);
