import { seededRandom, sum } from "../../../../base/mod.ts";
import type { Matrix } from "../../../../vivaldi/testing/topologies.ts";

/** The search also begins at so many random placements. */
const RANDOM_STARTS = 4;

/** The mean round trip of a call if each node calls the nearest of `sites` at its rate. */
export function meanMsOf(matrix: Matrix, rates: readonly number[], sites: readonly number[]): number {
  return sum(nearestMsOf(matrix, sites).map((rttMs, node) => rates[node]! * rttMs)) / sum(rates);
}

/** The lowest `meanMsOf` that a search finds for as many sites. It moves any site to any node, until no move helps. */
export function bestMeanMs(matrix: Matrix, rates: readonly number[], sites: readonly number[]): number {
  const random = seededRandom(sites.length);
  const starts = Array.from({ length: RANDOM_STARTS }, () => sites.map(() => Math.floor(random() * matrix.length)));
  return Math.min(...[sites, ...starts].map((start) => meanMsOf(matrix, rates, improved(matrix, rates, start))));
}

function improved(matrix: Matrix, rates: readonly number[], start: readonly number[]): number[] {
  const sites = [...start];
  let lowest = Infinity;
  for (let index = 0, unchanged = 0; unchanged < sites.length; index = (index + 1) % sites.length) {
    const othersMs = nearestMsOf(matrix, sites.toSpliced(index, 1));
    unchanged++;
    matrix.forEach((row, site) => {
      let cost = 0;
      for (let node = 0; node < row.length; node++) cost += rates[node]! * Math.min(row[node]!, othersMs[node]!);
      if (cost < lowest) {
        lowest = cost;
        sites[index] = site;
        unchanged = 0;
      }
    });
  }
  return sites;
}

function nearestMsOf(matrix: Matrix, sites: readonly number[]): number[] {
  return matrix.map((row) => Math.min(...sites.map((site) => row[site]!)));
}
