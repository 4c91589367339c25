import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Discovered } from "../../../cmd/cluster/discover.ts";
import type { RoundTrip } from "../../../cmd/cluster/rtt.ts";
import type { CatalogInstance, Coordinates } from "../../../lib/service/agent_api/mod.ts";
import { CoordinateSnapshot } from "../../../lib/cluster/vivaldi_role/mod.ts";
import type { Position, Route } from "../../../lib/cluster/vivaldi_role/role_api.ts";
import { type ClusterNode, until, whyNoWan } from "../../harness/mod.ts";
import { FourSites, RTTS_MS, SITES } from "./four_sites_fixture.ts";

const why = whyNoWan();

/** Waits until `home` estimates the round trips of all pairs about as the matrix has them. A busy machine adds to them. */
async function untilSettled(home: ClusterNode): Promise<void> {
  let ratios: number[] = [];
  await until(async () => {
    const snapshot = new CoordinateSnapshot(await home.members(), await home.ask<Coordinates>("coordinates"));
    if (snapshot.placed.length < SITES.length) return false;
    const members = SITES.map((site) => snapshot.member(site));
    ratios = members.flatMap((from, a) =>
      members.slice(0, a).map((to, b) => snapshot.estimate(from, to).rttMs / RTTS_MS[a]![b]!)
    );
    return ratios.every((ratio) => ratio > 0.8 && ratio < 1.5);
  }, () => `the estimates to fit the matrix; their ratios to it are ${ratios}`);
}

/** Waits until the estimate of `cell rtt` is within a quarter of what it measures. */
async function untilConfirmed(home: ClusterNode, nodes: string[], rttMs: number): Promise<void> {
  let trip: RoundTrip | undefined;
  await until(async () => {
    trip = await home.json<RoundTrip>(["rtt", ...nodes, "--probe", "--json"]);
    return trip.estimatedMs !== null && Math.abs(trip.estimatedMs / trip.measuredMs! - 1) <= 0.25;
  }, () => `the probe to confirm ${JSON.stringify(trip)}`);
  expect(trip!.measuredMs).toBeGreaterThanOrEqual(rttMs);
}

test.skipIf(why !== undefined)(
  `nodes behind delays learn their round trips, and new callers go to the nearest (${why ?? "with namespaces"})`,
  async () => {
    await using sites = await FourSites.start();
    const { home } = sites;
    await sites.join();
    await home.ok(["deploy", "vivaldi"]);
    await untilSettled(home);
    await until(async () => {
      const told = await home.ask<CatalogInstance[]>("lookup", "where");
      return told.length === 3 && told.every(({ rttMs }) => rttMs !== undefined);
    }, "callers to be told an estimate of each instance");

    // A call goes elsewhere if a busy machine takes half a second to connect. By chance, five in a row happen once in 243.
    let inRow = 0;
    const callsNear = until(
      async () => (inRow = await sites.answering() === "near" ? inRow + 1 : 0) === 5,
      "calls to near",
    );
    await Promise.all([callsNear, untilConfirmed(home, ["west"], 240), untilConfirmed(home, ["near", "east"], 160)]);

    const nearEast = await home.json<Discovered[]>(["discover", "where", "--near", "east", "--json"]);
    expect(nearEast).toMatchObject([{ node: "east", estimatedMs: 0 }, { node: "near" }, { node: "west" }]);
    const nearWest = async () => (await home.cell(["ps", "where", "--near", "west", "--json"])).stdout;
    await until(async () => /"west"[^]*"east"/.test(await nearWest()), "ps to begin with west");
    const { coordinate } = await home.call<Position>("vivaldi", "get", "west");
    const query = JSON.stringify({ target_cell: "where", source_coordinate: coordinate, max_results: 1 });
    expect((await home.call<Route>("vivaldi", "route", query)).instances).toMatchObject([{ node: "west" }]);

    const svg = join(home.folder, "map.svg");
    const { stdout: map } = await home.ok(["topology", "--map", "--svg", svg]);
    for (const text of [map, readFileSync(svg, "utf8")]) expect(text).toMatch(/east[^]*west|west[^]*east/);
    const { rejected, resets } = await home.ask<Coordinates>("coordinates");
    expect({ ...rejected, resets }).toMatchObject({ malformed: 0, signature: 0, extent: 0, resets: 0 });

    await home.ok(["down"]);
    const saved = JSON.parse(readFileSync(join(home.home, "keys", "coordinate.json"), "utf8"));
    expect(saved.coordinate.vector).toHaveLength(8);
  },
  300_000,
);
