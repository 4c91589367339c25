import { CellError } from "../../../base/mod.ts";
import { type Definitions, resolve, type Type, typeText, unionMembers } from "../../types/mod.ts";
import { unionPlan } from "../../unions/mod.ts";
import { type ProblemList, UNREADABLE } from "../problem_list.ts";
import type { Place } from "../place.ts";

const ADVICE_FOR_FOREIGN =
  "it is a package's union: write a type of your own for what is needed of it, or take unknown";

/** Collects checks that must wait until all named types are defined, each with the location to report. */
export class UnionChecks {
  private readonly unions: { type: Type; place: Place; isForeign: boolean }[] = [];
  private readonly keys: { type: Type; place: Place }[] = [];

  /**
   * Queues the check that a receiver can distinguish a union's members. `isForeign` marks a package's union, which the
   * user cannot change.
   */
  union(type: Type, place: Place, isForeign: boolean): void {
    this.unions.push({ type, place, isForeign });
  }

  /** Queues the check that the keys of a map are comparable values. */
  mapKey(type: Type, place: Place): void {
    this.keys.push({ type, place });
  }

  /** Adds a problem for every check that fails. */
  run(definitions: Definitions, problems: ProblemList): void {
    // An unreadable member has already been reported at its own location.
    const isReadable = (type: Type): boolean => resolve(type, definitions) !== UNREADABLE;
    for (const { type, place, isForeign } of this.unions) {
      if (type.kind === "union" && !type.members.every(isReadable)) continue;
      try {
        unionPlan(type, definitions);
      } catch (error) {
        if (!(error instanceof CellError)) throw error;
        const [message = "", ...advice] = error.message.split("; ");
        problems.add(place, message, isForeign ? ADVICE_FOR_FOREIGN : advice.join("; "));
      }
    }
    for (const { type, place } of this.keys) {
      const wrong = unionMembers(type, definitions).find((member) => !KEY_KINDS.has(member.kind) && isReadable(member));
      if (wrong === undefined) continue;
      const found = typeText(wrong, definitions);
      problems.add(place, `the keys of a map cannot be ${found}`, "use string, number, bigint or literals as keys");
    }
  }
}

const KEY_KINDS: ReadonlySet<Type["kind"]> = new Set(
  ["string", "number", "integer", "bigint", "boolean", "literal", "bigintLiteral"] as const,
);
