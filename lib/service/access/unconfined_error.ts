import { type CellError, notStartedError } from "../../base/mod.ts";

/** The error for a limited person who has `attempted` something that would run code in a release which is not confined. */
export function unconfinedError(service: string, attempted: string): CellError {
  const why = `${service} has a release of an admin, which is not confined to its application`;
  return notStartedError(
    "PERMISSION_DENIED",
    `${why}. So ${attempted} needs an admin. Or deploy it with this key first`,
  );
}
