import type { ConfirmRollback } from "../../lib/deploy/rollout/mod.ts";
import { confirm } from "../terminal/confirm.ts";

/** Returns the question of a rollback. `isConfirmed` is `--yes`. */
export function openingQuestion(isConfirmed: boolean): ConfirmRollback {
  return (consequences) => confirm(consequences, isConfirmed);
}
