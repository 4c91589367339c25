import type { AgentMethods } from "../../service/agent_api/mod.ts";
import { AgentBackedRole } from "../../service/agent_client/mod.ts";
import { CellError, optionError } from "../../base/mod.ts";
import { type Coordinate, flawOf, VALID_COORDINATE } from "../../vivaldi/mod.ts";
import { CoordinateSnapshot } from "./coordinate_snapshot.ts";
import type * as Api from "./role_api.ts";

const RESULTS = { usual: 3, max: 10_000 };

/** The role `vivaldi`: the agent's coordinates as a service. */
export function vivaldiRole(): AgentBackedRole {
  return new AgentBackedRole((agent) => new VivaldiService(agent));
}

/** The methods of the role `vivaldi`. */
export class VivaldiService implements Pick<typeof Api, keyof typeof Api> {
  #routes = 0;

  /** `agent` gives this node's agent. */
  constructor(private readonly agent: () => Promise<Pick<AgentMethods, "members" | "coordinates" | "discover">>) {}

  async get(node?: string): Promise<Api.Position> {
    const snapshot = await CoordinateSnapshot.of(await this.agent());
    const member = snapshot.member(node);
    const { vector, heightMs, error } = snapshot.coordinateOf(member);
    return { node: member.name, node_id: member.id, coordinate: { vector: [...vector], height_ms: heightMs, error } };
  }

  async route(query: Api.RoutingQuery): Promise<Api.Route> {
    const { target_cell, source_coordinate, source_node, max_results = RESULTS.usual } = query;
    if (!Number.isInteger(max_results) || max_results < 1 || max_results > RESULTS.max) {
      throw optionError("max_results", `a whole number from 1 to ${RESULTS.max}`, max_results);
    }
    if (source_coordinate !== undefined && source_node !== undefined) {
      throw new CellError("INVALID_ARGUMENT", "expected source_coordinate or source_node, found both");
    }
    const source = source_coordinate && validCoordinate(source_coordinate);
    const agent = await this.agent();
    const [snapshot, found] = await Promise.all([CoordinateSnapshot.of(agent), agent.discover(target_cell)]);
    const callable = found.filter(({ health }) => health !== "down");
    // Equally near instances take turns at being the first.
    callable.push(...callable.splice(0, this.#routes++ % callable.length));
    const nearest = snapshot.nearest(callable, source ?? snapshot.source(source_node), max_results);
    const instances = nearest.map(({ instance: { instance, node, nodeId, endpoints }, estimate }) => ({
      instance,
      node,
      node_id: nodeId,
      endpoints,
      estimated_ms: estimate?.rttMs ?? null,
      error: estimate?.error ?? null,
    }));
    return { instances };
  }

  async distance(to: string, from?: string): Promise<Api.Distance> {
    const snapshot = await CoordinateSnapshot.of(await this.agent());
    const { rttMs, error } = snapshot.estimate(snapshot.member(from), snapshot.member(to));
    return { estimated_ms: rttMs, error };
  }

  async stats(): Promise<Api.Stats> {
    const { nodes, rejected: { roundTrip, ...others }, ...counters } = await (await this.agent()).coordinates();
    return { ...counters, nodes: nodes.length, rejected: { ...others, round_trip: roundTrip } };
  }
}

function validCoordinate({ vector, height_ms, error }: Api.Coordinate): Coordinate {
  const coordinate = { vector, heightMs: height_ms, adjustmentMs: 0, error };
  const flaw = flawOf(coordinate);
  if (flaw === undefined) return coordinate;
  throw new CellError(
    "INVALID_ARGUMENT",
    `source_coordinate: expected ${VALID_COORDINATE[flaw]}. The method get gives a valid one.`,
  );
}
