import { afterAll, test } from "bun:test";
import { MINUTE } from "../../../lib/base/mod.ts";
import { Clients } from "./clients.ts";
import { DataStage, lacksDataStage } from "./data_stage.ts";
import type { Scene } from "./faults.ts";

/** The faults and assertions of one test. */
export type Round = (scene: Scene) => Promise<void>;

/**
 * Returns a `test` whose body runs under load, followed by the checks of `Clients.during`. The tests share a stage. After a
 * failure, the next test gets a new one. A test whose `isWanted` is false is skipped.
 */
export function testsOnOneStage(): (title: string, round: Round, isWanted?: boolean) => void {
  let scene: Scene | undefined;
  const end = async (): Promise<void> => {
    await using _stage = scene?.stage;
    scene = undefined;
  };
  afterAll(end, MINUTE);
  return (title, round, isWanted = true) =>
    test.skipIf(!isWanted || lacksDataStage())(title, async () => {
      const stage = scene?.stage ?? await DataStage.start();
      const current: Scene = scene ?? { stage, clients: new Clients(stage) };
      scene = current;
      try {
        await current.clients.during(() => round(current));
      } catch (error) {
        await end();
        throw error;
      }
    }, 8 * MINUTE);
}
