import { CellError } from "../../../base/mod.ts";
import { type Definitions, resolve, type Type, typeText, unionMembers } from "../../types/mod.ts";
import { unionPlan } from "../../unions/mod.ts";
import type { Place, ProblemList } from "../read_context.ts";
import { UNREADABLE } from "./convert_type.ts";

const ADVICE_FOR_FOREIGN =
  "it is a package's union: write a type of your own for what is needed of it, or take unknown";

/** Checks that need every definition, kept until all are there together with the place to blame. */
export class UnionChecks {
  private readonly unions: { type: Type; place: Place; isForeign: boolean }[] = [];
  private readonly keys: { type: Type; place: Place }[] = [];

  /** A union must be one whose members a receiver can tell apart. Nobody can change one that is foreign. */
  union(type: Type, place: Place, isForeign: boolean): void {
    this.unions.push({ type, place, isForeign });
  }

  /** The keys of a map must be values that can be compared. */
  mapKey(type: Type, place: Place): void {
    this.keys.push({ type, place });
  }

  /** Adds a problem for every check that fails. */
  run(definitions: Definitions, problems: ProblemList): void {
    // Why one of its members could not be read is said there.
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
