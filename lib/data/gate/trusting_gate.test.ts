import { expect, test } from "bun:test";
import { settled } from "../../base/testing/mod.ts";
import type { WriteCoverage } from "../../service/agent_api/mod.ts";
import { SynchronousWrites } from "../intercept/mod.ts";
import { OutputGate } from "./output_gate.ts";
import { TrustingGate } from "./trusting_gate.ts";

const THREAD = 7;

/** A gate of a folder that never stops changing. The test ends its syncs. */
class Stage {
  hasLease = true;
  coverage: WriteCoverage = { hasFollowers: true, uncovered: null };
  readonly writes = new SynchronousWrites();
  readonly #syncs: PromiseWithResolvers<void>[] = [];
  readonly gate = new TrustingGate(
    new OutputGate("demo", {
      hasChanged: () => true,
      hasLease: () => this.hasLease,
      isSoleCopy: () => false,
      sync: () => this.#syncs[this.#syncs.push(Promise.withResolvers()) - 1]!.promise.then(() => this.coverage),
      syncBlocking: () => this.coverage,
    }),
    { hasSynchronousWrite: () => this.writes.hasNew(), hasLease: () => this.hasLease },
  );

  static async afterFirstSync(): Promise<Stage> {
    const stage = new Stage();
    expect(stage.gate.check(), "an earlier process may have left a write").toBeDefined();
    await stage.endSync();
    return stage;
  }

  async endSync(error?: string): Promise<void> {
    await settled();
    const { resolve, reject } = this.#syncs.shift()!;
    if (error === undefined) resolve();
    else reject(new Error(error));
    await settled();
  }
}

test("an output passes other writes, and a sync that waits", async () => {
  const { gate } = await Stage.afterFirstSync();
  void gate.durable();
  await settled();
  expect(gate.check()).toBeUndefined();
});

test("without the lease an output fails", async () => {
  const stage = await Stage.afterFirstSync();
  stage.hasLease = false;
  const round = stage.gate.check()!;
  await stage.endSync();
  expect(round.outcome).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("lease") });
});

test("all outputs wait until a sync has succeeded that began after the end of a synchronous write", async () => {
  const stage = await Stage.afterFirstSync();
  const { gate, writes } = stage;
  writes.begin(THREAD);
  expect(gate.check()).toBeDefined();
  await stage.endSync();
  writes.end(THREAD);
  const round = gate.check();
  expect(round).toBeDefined();
  await settled();
  expect(gate.check()).toBe(round);
  await stage.endSync("too few copies");
  expect(gate.check()).toMatchObject({ outcome: undefined });
  await stage.endSync();
  expect(gate.check()).toBeUndefined();
});

test("no output passes while the followers lack a file", async () => {
  const stage = await Stage.afterFirstSync();
  stage.coverage = { hasFollowers: true, uncovered: { path: "table", reason: "it is mapped" } };
  expect(() => stage.gate.syncBlocking()).toThrow("cannot be copied");
  expect(stage.gate.check()).toBeDefined();
});
