/**
 * Two public nodes renew a short certificate again and again, through one fault after the other, while a client requests each of
 * them. The name leads to the node that does not order, so that node answers the challenges.
 *
 * @soak 15 minutes
 */
import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import { IS_SOAK, lacksTools, soakSize } from "../../lib/base/testing/mod.ts";
import { ADDRESSES, type HomeMachine, INTERNET_ADDRESS, type Running, until } from "../harness/mod.ts";
import type { AcmeFront, AcmeStep } from "./fixtures/acme_front.ts";
import { lacksPublicStage, PublicStage, visitsOf } from "./fixtures/public_stage.ts";
import { restartWithWrongClock } from "./fixtures/wrong_clock.ts";

const HOST = "shop.example.com";
const LIFE_MS = IS_SOAK ? 2 * MINUTE : 58 * SECOND;
const ROUNDS = soakSize(1, 1);
/** More than a visitor makes in the whole story. */
const VISITS_MAX = 100_000 * ROUNDS;
/** The unit tests in `lib/gateway/certificates` lose the orderer after every step. */
const ORDER_STEPS: readonly AcmeStep[] = IS_SOAK
  ? ["new order", "authorization", "challenge", "finalize", "order status", "certificate"]
  : ["new order", "certificate"];

describe.skipIf(lacksPublicStage() || lacksTools("faketime", "ss"))("renewals on two public nodes", () => {
  let stage: PublicStage;
  let front: AcmeFront;
  let orderer: HomeMachine, standby: HomeMachine;
  /** The client of each machine that is on. */
  const visitors = new Map<HomeMachine, Running>();
  let checkedUntilMs = 0;

  async function startLoad(machine: HomeMachine): Promise<void> {
    await stage.untilServed(HOST, machine);
    visitors.set(machine, stage.startVisitor(HOST, machine, VISITS_MAX));
  }

  async function stopLoad(machine: HomeMachine): Promise<void> {
    await visitors.get(machine)!.kill();
    expectNoFailedRequest();
    visitors.delete(machine);
  }

  function expectNoFailedRequest(): void {
    const failed = [...visitors].flatMap(([machine, visitor]) =>
      visitsOf(visitor).filter(({ atMs, error }) => error !== undefined && atMs > checkedUntilMs).map((visit) => ({
        machine,
        ...visit,
      }))
    );
    checkedUntilMs = Math.max(checkedUntilMs, ...failed.map(({ atMs }) => atMs));
    expect(failed.slice(0, 5), `${failed.length} requests have failed\n${front.history()}`).toEqual([]);
  }

  /** The short form has the authority ask for each renewal. The long form waits until a third of the life is left. */
  function hastenRenewal(): void {
    if (!IS_SOAK) front.suggestRenewal(Date.now());
  }

  /** Waits until all machines that are on serve a newer certificate than the first `known` ones. */
  async function untilRenewed(known: number = front.serials.length): Promise<void> {
    const isNew = (visitor: Running): boolean => front.serials.indexOf(visitsOf(visitor).at(-1)?.serial ?? "") >= known;
    await until(() => [...visitors.values()].every(isNew), () => `a renewal:\n${front.history()}`, LIFE_MS);
  }

  /** Runs `fault` when the authority has carried out a step, and the orderer waits for the answer. */
  async function interrupt(step: AcmeStep, fault: () => Promise<void>): Promise<void> {
    using held = front.hold(step);
    // An order that reuses an authorization skips steps, so the renewal after it has to come early too.
    await held.reached(LIFE_MS, step === "account" ? undefined : hastenRenewal);
    const { stdout } = await stage.runOn(orderer, ["ss", "-Htn", "dst", new URL(stage.pebble.url).host]);
    expect(stdout).toContain(INTERNET_ADDRESS);
    await fault();
  }

  /** The number of orders before each certificate, and after the last one. */
  function ordersOfEachRenewal(): number[] {
    const counts = [0];
    for (const { step, status } of front.exchanges) {
      if (step === "new order" && status === 201) counts[counts.length - 1]!++;
      if (step === "certificate" && status === 200 && counts.at(-1)! > 0) counts.push(0);
    }
    return counts;
  }

  const killOrderer = (): Promise<void> => stage.home.node(orderer).killAgent();

  async function startOrderer(): Promise<void> {
    await stage.home.node(orderer).up();
    await stage.home.cluster.untilAgreed();
  }

  beforeAll(async () => {
    const nodes = { vps: {}, ann: {}, vps2: {} };
    stage = await PublicStage.start({ nodes, hasSecondVps: true, lifeMs: LIFE_MS, badNoncePercent: 15 });
    front = stage.pebble.front;
    const members = (await stage.home.node("ann").members()).filter(({ isSelf }) => !isSelf);
    [orderer, standby] = members.sort((one, other) => one.id < other.id ? -1 : 1).map(({ name }) => name) as [
      HomeMachine,
      HomeMachine,
    ];
    for (const machine of [orderer, standby]) await stage.makePublic(machine);
    await stage.pebble.setAddresses(HOST, ADDRESSES[standby]);
  });

  afterEach(() => {
    expectNoFailedRequest();
    expect(Math.max(...ordersOfEachRenewal()), front.history()).toBeLessThanOrEqual(2);
  });

  afterAll(() => stage?.[Symbol.asyncDispose]());

  test("both nodes get the first certificate, though the orderer is killed while it makes the account", async () => {
    const [, printed] = await Promise.all([
      interrupt("account", killOrderer).then(startOrderer),
      stage.deploySite("web", HOST),
    ]);
    for (const machine of [orderer, standby]) await startLoad(machine);
    expect(printed).toContain(`web is deployed: https://${HOST} (certificate until`);
  });

  for (let round = 0; round < ROUNDS; round++) {
    test("a renewal without a fault takes one order", async () => {
      hastenRenewal();
      await untilRenewed();
      expect(ordersOfEachRenewal().at(-2)).toBe(1);
    });

    test.each([...ORDER_STEPS])(
      "the other node finishes when the orderer's agent is killed in the step %p",
      async (step) => {
        const known = front.serials.length;
        await interrupt(step, killOrderer);
        const served = (): string => visitsOf(visitors.get(standby)!).at(-1)?.serial ?? "";
        await until(
          () => front.serials.indexOf(served()) >= known,
          () => `the other node to renew:\n${front.history()}`,
        )
          .finally(startOrderer);
        await untilRenewed(known);
      },
    );

    test("an agent that is killed and starts again at once goes on with the renewal", async () => {
      await interrupt("finalize", killOrderer);
      await Promise.all([untilRenewed(), startOrderer()]);
    });

    test("the other node finishes after a power cut of the orderer", async () => {
      await interrupt("challenge", async () => {
        await stopLoad(orderer);
        await stage.home.cutPower(orderer);
      });
      await untilRenewed().finally(() => stage.home.boot(orderer));
      await startLoad(orderer);
      await untilRenewed(front.serials.length - 1);
    });

    test("the renewal succeeds when the authority is back from an outage", async () => {
      await interrupt("authorization", () => front.goAway());
      await stage.untilDomain(HOST, ({ error }) => error !== null).finally(() => front.comeBack());
      await untilRenewed();
    });

    // Either error is several lives long. Nodes whose clocks are over ten minutes apart do not talk.
    test.each([8, -8])("an orderer whose clock is off by %d minutes renews on time", async (minutes) => {
      const node = stage.home.node(orderer);
      const orders = front.orders();
      await using _agent = await restartWithWrongClock(node, minutes * MINUTE);
      const dueMs = Date.now() + LIFE_MS / 10;
      front.suggestRenewal(dueMs);
      await untilRenewed();
      expect(front.orders()).toBe(orders + 1);
      expect(front.exchanges.findLast(({ step }) => step === "new order")!.atMs).toBeGreaterThan(dueMs - SECOND);
      // The orderer's log shows that the other node did not have to step in, and that the clock was wrong.
      const lines = (await node.ok(["logs", "nucleus", "--json"])).stdout.split("\n");
      const { time } = JSON.parse(lines.findLast((line) => line.includes("has a new certificate"))!);
      expect((Date.parse(time) - dueMs) / MINUTE).toBeWithin(minutes - 1, minutes + 1);
    });
  }
});
