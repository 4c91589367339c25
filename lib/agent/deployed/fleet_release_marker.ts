import { KEPT_VARIABLE } from "../../service/agent_api/mod.ts";
import type { StoredRelease } from "../state/mod.ts";

/** The cluster's name for a local release. */
export interface KeptMark {
  readonly number: number;
  readonly id: string;
}

/** Undefined for a release that was deployed by hand. */
export function markOf(release: Pick<StoredRelease, "env"> | undefined): KeptMark | undefined {
  const [number, id] = release?.env[KEPT_VARIABLE]?.split(" ") ?? [];
  return id === undefined ? undefined : { number: Number(number), id };
}

/** The variable that marks a release as kept. */
export function markVariable({ number, id }: KeptMark): Record<string, string> {
  return { [KEPT_VARIABLE]: `${number} ${id}` };
}
