import type { Action } from "./command.ts";
import type { Selection } from "./key_selection.ts";
import type { Access } from "./permissions.ts";

/**
 * Returns the rights that an action needs, in the order in which they are checked. A transaction needs the rights of
 * both branches, or the choice of branch could leak a key that the caller may not read.
 */
export function neededRights(action: Action): [Selection, Access][] {
  switch (action.kind) {
    case "transaction":
      return [
        ...action.conditions.map(({ key }): [Selection, Access] => [{ key }, "read"]),
        ...[...action.success, ...action.failure].map((operation): [Selection, Access] => [
          operation.kind === "put" ? { key: operation.key } : operation.selection,
          operation.kind === "range" ? "read" : "write",
        ]),
      ];
    case "set_rule":
      return [[{ prefix: action.rule.prefix }, "admin"]];
    case "remove_rule":
      return [[{ prefix: action.prefix }, "admin"]];
    case "configure":
      return [[{ prefix: "" }, "admin"]];
    case "grant_lease":
    case "end_leases":
    case "open_session":
      return [];
  }
}
