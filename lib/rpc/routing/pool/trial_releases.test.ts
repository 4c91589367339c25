import { expect, test } from "bun:test";
import type { Endpoint } from "../service_directory.ts";
import { TrialReleases } from "./trial_releases.ts";

function endpointOf(id: string, release: number): Endpoint {
  return { id, species: "a", release, distance: 1, dial: () => Promise.reject(new Error("nobody dials")) };
}

const CANARY = endpointOf("ann/s@2", 2);
const ELSEWHERE = endpointOf("bob/s@1", 1);
const KEPT = { share: 0.05, species: "a", replaces: "a", release: 2, replacedRelease: 1 };

function afterHello(): TrialReleases {
  const releases = new TrialReleases();
  releases.learn(CANARY, { canary: { share: 0.05, replaces: [1], species: "a" } });
  return releases;
}

test("the canary of a kept service keeps its share while the release before is down on its node", () => {
  expect(afterHello().group([CANARY, ELSEWHERE], KEPT))
    .toMatchObject({ onTrial: [CANARY], settled: [ELSEWHERE], canary: 0.05 });
});

test("a canary gets all calls if nothing else runs", () => {
  expect(afterHello().group([CANARY], KEPT).settled).toEqual([CANARY]);
});

test("a canary that has passed is a usual instance, also during the next canary", () => {
  for (const kept of [undefined, { ...KEPT, release: 3, replacedRelease: 2 }]) {
    expect(afterHello().group([CANARY, ELSEWHERE], kept).onTrial).toEqual([]);
  }
});
