/**
 * The table in `cell status --all` of the API versions (species) of each service, and of their
 * remaining callers.
 */
import type { KeptService, SpeciesUse } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, answerOrWarning } from "../../lib/service/agent_client/mod.ts";
import { SECOND } from "../../lib/base/mod.ts";
import { formatDuration } from "../options/duration.ts";
import type { Style } from "../terminal/color.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { reportGaps } from "../command/incomplete_answer.ts";

const COLUMNS = leftColumns(["SERVICE", "SPECIES", "RELEASE", "UP", "CALLERS"]);

/**
 * A service. If old versions of its API (species) are still deployed, `species` has the usage of each
 * version.
 */
export type ServiceWithSpecies = KeptService & { species?: SpeciesUse[] };

/**
 * Adds the usage of each API version (species) to the services that still have old versions deployed. A service that
 * was removed meanwhile is returned unchanged.
 */
export function withSpecies(agent: AgentClient, services: readonly KeptService[]): Promise<ServiceWithSpecies[]> {
  return Promise.all(services.map(async (kept) => {
    const species = kept.oldSpecies &&
      await answerOrWarning(`who calls ${kept.name}`, agent.speciesUse(kept.name), (gap) => reportGaps([gap]));
    if (species && species.some(({ watchedSince }) => watchedSince === null)) {
      reportGaps([`a node does not say who calls ${kept.name}`]);
    }
    return species ? { ...kept, species } : kept;
  }));
}

/**
 * Formats the table of API versions (species) and their callers. Returns no lines if every service has only one
 * version.
 */
export function speciesLines(services: readonly ServiceWithSpecies[], nowMs: number, style: Style): string[] {
  const rows = services.flatMap(({ name, species = [], isStopped }) =>
    species.map((use) => [
      name,
      use.species,
      use.isNewest ? String(use.release) : `${use.release} (old)`,
      use.up === 0 && !isStopped ? "asleep" : String(use.up),
      callersText(use, nowMs),
    ])
  );
  return rows.length === 0 ? [] : titledTable(COLUMNS, rows, style);
}

function callersText({ callers, watchedSince }: SpeciesUse, nowMs: number): string {
  const since = (time: Date): string =>
    formatDuration(Math.max(Math.round((nowMs - time.getTime()) / SECOND), 0) * SECOND);
  const known = callers.map(({ service, lastCallAt }) => `${service} (${since(lastCallAt)} ago)`).join(", ");
  if (watchedSince === null) return `${known || "none known"}; a node does not answer`;
  return known || `none for ${since(watchedSince)}`;
}
