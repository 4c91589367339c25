import type { CatalogInstance } from "../../lib/service/agent_api/mod.ts";
import type { Style } from "../terminal/color.ts";
import { styleState } from "../terminal/state_color.ts";

/** Formats an instance's health, coloured by severity. */
export function styleHealth({ health, isSilent }: Pick<CatalogInstance, "health" | "isSilent">, style: Style): string {
  return styleState(isSilent ? "silent" : health, style);
}

/** Formats an instance's load as a percentage: `0%`, `37%`, `100%`. */
export function formatLoad(load: number): string {
  return `${Math.round(Math.min(1, Math.max(0, load)) * 100)}%`;
}
