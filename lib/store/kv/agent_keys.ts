import { AGENT_KEY_PREFIX } from "../../base/mod.ts";
import type { Action } from "./command.ts";
import type { Selection } from "./key_selection.ts";
import { neededRights } from "./needed_rights.ts";

/** Whether a selection is a single key of the agents. */
export function isAgentsKey(selection: Selection): boolean {
  return "key" in selection && selection.key.startsWith(AGENT_KEY_PREFIX);
}

/** Whether an action is a transaction that names only single keys of the agents. */
export function usesOnlyAgentsKeys(action: Action): boolean {
  return action.kind === "transaction" && neededRights(action).every(([selection]) => isAgentsKey(selection));
}
