import { expect, jest, spyOn, test } from "bun:test";
import { MINUTE, SECOND } from "../../../base/mod.ts";
import { ClusterKey, Place } from "../place/mod.ts";
import { BackupWriter } from "./writer.ts";

test("a place that never answers is reported as failing, and later as down", async () => {
  const { writerKeys: keys } = await ClusterKey.derive("the key of the user");
  const settings = { place: "/mnt/nas/home", variables: {}, keys, generation: "" };
  const place = await Place.open(settings);
  const never = (): Promise<never> => new Promise(() => {});
  spyOn(place, "assertOwn").mockImplementation(never);
  using cleanup = new DisposableStack();
  jest.useFakeTimers();
  cleanup.defer(() => jest.useRealTimers());
  const writer = cleanup.use(new BackupWriter({ settings, place, command: [], survey: never, log() {} }));
  const codesAfter = async (durationMs: number): Promise<string[]> => {
    for (let passedMs = 0; passedMs < durationMs; passedMs += SECOND) {
      await Promise.resolve(jest.advanceTimersByTime(SECOND));
    }
    return writer.findings().map(({ code }) => code);
  };
  expect(await codesAfter(30 * SECOND)).toEqual([]);
  expect(await codesAfter(MINUTE)).toEqual(["backup-failing"]);
  expect(await codesAfter(5 * MINUTE)).toEqual(["backup-down"]);
});
