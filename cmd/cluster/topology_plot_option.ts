import { writeFileSync } from "node:fs";
import { attempting } from "../../lib/base/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { CoordinateSnapshot } from "../../lib/cluster/vivaldi_role/mod.ts";
import { mapLines, mapSvg, nodeMapOf } from "./coordinate_plot.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { stdoutWidth } from "../terminal/tty.ts";

const WIDTH_USUAL = 80;

/** The requested output formats of the map. */
export interface MapOutputs {
  readonly isDrawn: boolean;
  readonly svgFile: string | undefined;
  readonly asJson: boolean;
}

/** `cell topology --map` and `--svg`. Throws UNAVAILABLE, with the reason, while no node has a coordinate. */
export async function showTopologyMap(agent: AgentClient, { isDrawn, svgFile, asJson }: MapOutputs): Promise<void> {
  const coordinates = await CoordinateSnapshot.of(agent);
  const { placed, members } = coordinates;
  if (placed.length === 0) throw coordinates.noCoordinate(coordinates.member());
  const map = nodeMapOf(placed);
  if (svgFile === "-") await printLines(mapSvg(map).trimEnd().split("\n"));
  else if (svgFile !== undefined) writeSvg(svgFile, mapSvg(map));
  if (asJson) await printJson(map);
  else if (isDrawn) await printLines(mapLines(map, stdoutWidth() ?? WIDTH_USUAL));
  const ids = new Set(placed.map(({ id }) => id));
  const missing = members.filter(({ id, state }) => !ids.has(id) && state !== "left").map(({ name }) => name);
  if (missing.length > 0) say(`without a coordinate: ${missing.join(", ")}`);
}

function writeSvg(file: string, svg: string): void {
  attempting(`writing the map to ${file}`, "FAILED_PRECONDITION", () => writeFileSync(file, svg));
  say(`wrote the map to ${file}`);
}
