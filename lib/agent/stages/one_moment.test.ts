import { expect, test } from "bun:test";
import { readOneMoment, ROUNDS_MAX, type SteppedSource } from "./one_moment.ts";

/**
 * A client writes to each service in turn, and awaits each answer. It runs on after every step, as far as the holds let
 * it. The first `lapses` holds run out at once. Returns the number of writes in each copy.
 */
async function copiedWrites(gates: readonly boolean[], lapses = 0): Promise<number[]> {
  const services = gates.map((hasGate) => ({ hasGate, writes: 0, copied: 0, isHeld: false }));
  let turn = 0;
  let isAnswered = true;
  function runClient(): void {
    for (let count = 0; count < 5; count++) {
      const service = services[turn % services.length]!;
      if (isAnswered) service.writes++;
      isAnswered = !service.isHeld;
      if (isAnswered) turn++;
    }
  }
  await readOneMoment(services.map((service): SteppedSource => ({
    hasGate: service.hasGate,
    take(step) {
      const wasHeld = service.isHeld;
      service.isHeld = step === "hold" && service.hasGate && lapses-- <= 0;
      if (step !== "release") service.copied = service.writes;
      runClient();
      return Promise.resolve(wasHeld);
    },
  })));
  return services.map(({ copied }) => copied);
}

test.each([
  [[true, true], 0],
  [[true, true, true], 4],
  [[false, true], 0],
  [[true, false, true], 1],
])("with the gates %j and %d lapsed holds, no copy has a write without those before it", async (gates, lapses) => {
  const copied = await copiedWrites(gates, lapses);
  expect(copied).toEqual(copied.toSorted((one, other) => other - one));
  expect(copied[0]! - copied.at(-1)!).toBeLessThanOrEqual(1);
  expect(copied.at(-1)).toBeGreaterThan(0);
});

test("holds that always run out fail the copy, but a single service needs none", async () => {
  await expect(copiedWrites([true, true], 2 * ROUNDS_MAX)).rejects.toThrow("writes too much");
  expect(await copiedWrites([true], Infinity)).toHaveLength(1);
});
