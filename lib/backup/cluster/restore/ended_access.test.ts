import { expect, test } from "bun:test";
import { eachInFolder } from "../../../base/testing/mod.ts";
import type { GrantVersion } from "../../../fleet/mod.ts";
import { ClusterKey, Place, STATE_FORMAT, stateName } from "../place/mod.ts";
import { endedAccess, newestGrants } from "./ended_access.ts";

const grant = (number: number, name = "ann"): GrantVersion => ({ name, number, isRemoval: false });
const removal = (number: number, name = "ann"): GrantVersion => ({ name, number, isRemoval: true });
let folder: string;
eachInFolder((made) => void (folder = made));

test.each([
  ["an unchanged grant comes back", [grant(10)], [grant(10)], [], []],
  ["a removed grant is left out", [grant(10)], [removal(20)], ["ann"], [removal(19)]],
  ["a replaced grant is left out, and its successor still wins", [grant(10)], [grant(20)], ["ann"], [removal(19)]],
  ["a grant that the newest state lacks is left out", [grant(10)], [], ["ann"], [removal(10)]],
  ["a grant that an earlier restore has left out stays out", [grant(10)], [removal(10)], ["ann"], [removal(10)]],
  ["a removal that only the deputy knows counts", [grant(10)], [removal(20), grant(10)], ["ann"], [removal(19)]],
  ["somebody who had no access then is not named", [removal(10)], [grant(20)], [], [removal(19)]],
  ["a grant that only the state's records may have is removed too", [], [removal(20)], [], [removal(19)]],
])("%s", (_, restored, newest, names, removals) => {
  expect(endedAccess([grant(5, "bob"), ...restored], [...newest, grant(5, "bob")])).toEqual({ names, removals });
});

test("the newest grants are those of the writer and the deputy, and none if a state is damaged", async () => {
  const { writerKeys: keys } = await ClusterKey.derive("the key of the user");
  const place = await Place.open({ place: folder, variables: {}, keys });
  await place.beginGeneration();
  const name = stateName({ generation: 1, sequence: 1, timeMs: 1, releases: "00000000" });
  const stateWith = (...grants: GrantVersion[]): Buffer =>
    Buffer.from(JSON.stringify({ format: STATE_FORMAT, grants }));
  await place.cluster.write(name, stateWith(grant(10)));
  const [newest] = await place.states();
  expect(await newestGrants(place, newest!)).toEqual([grant(10)]);
  await place.ofDeputy().cluster.write(name, stateWith(removal(20)));
  expect(await newestGrants(place, newest!)).toEqual([grant(10), removal(20)]);
  await place.ofDeputy().cluster.storage.put(name, Buffer.from("damaged"));
  expect(await newestGrants(place, newest!)).toEqual([]);
});
