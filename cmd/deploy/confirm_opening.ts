import type { ConfirmOpening } from "../../lib/deploy/consequences/mod.ts";
import { confirm } from "../terminal/confirm.ts";

/** Returns the question of a rollback that opens a private site. `isConfirmed` is `--yes`. */
export function openingQuestion(isConfirmed: boolean): ConfirmOpening {
  return async (service, lost) => {
    // Scripts that were written against Cell 0.3.0 roll back past a `password` without --yes.
    const isReleasedUse = !process.stdin.isTTY && !lost.includes("allow_from");
    await confirm(
      `The site ${service} may lose its present ${
        lost.join(" and ")
      }. To keep it private, deploy the earlier code with the present [cell.http].`,
      isConfirmed || isReleasedUse,
    );
  };
}
