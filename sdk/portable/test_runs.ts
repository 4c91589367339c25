/** The runs of workflows in tests. They are in memory, and each `mockClock` begins without any. */
import { openTestEngine, provideTestRuns } from "../../lib/service/mod.ts";
import type { Engine } from "../../lib/workflow/mod.ts";
import { context } from "./mock_call_context.ts";
import { currentClock, type MockClock } from "./mock_clock.ts";

const ofClocks = new WeakMap<MockClock, Engine>();
let withoutClock: Engine | undefined;

/** From now on, workflows run in this process. */
export function provideRuns(): void {
  provideTestRuns({ engine: currentEngine, event: () => context().event });
}

function currentEngine(): Engine {
  const clock = currentClock();
  if (clock === undefined) return withoutClock ??= openTestEngine();
  const known = ofClocks.get(clock);
  if (known !== undefined) return known;
  const engine = openTestEngine((atMs, action) => clock.setTimer(atMs, action));
  clock.follow({ settled: () => engine.settled(), close: () => engine.close() });
  ofClocks.set(clock, engine);
  return engine;
}
