import { CellError, shortened } from "../../base/mod.ts";
import { endOfPrefix, type StoredKey, storedKey, textOf } from "./key.ts";
import { KEY_BYTES_MAX, RULES_MAX } from "./store_limits.ts";
import { ALL_KEYS, type Bounds, boundsOf, overlaps, type Selection } from "./key_selection.ts";

/**
 * The access levels, each including those before it. An admin may change the rules of a prefix and of all prefixes
 * below it.
 */
export const ACCESSES = ["none", "read", "write", "admin"] as const;
export type Access = typeof ACCESSES[number];

/** The wildcard caller. It matches any caller that has no rule of its own for the same prefix. */
export const EVERYBODY = "*";

/** Grants a caller an access level for the keys with a prefix. */
export interface Rule {
  readonly prefix: string;
  /** The name of a service or node, or `EVERYBODY`. */
  readonly caller: string;
  readonly access: Access;
}

/**
 * The store's access rules. Without rules, everything is allowed. Otherwise the longest matching prefix with a rule for
 * the caller or for `EVERYBODY` decides, and access is denied if there is none. Immutable: `with` returns a new object.
 */
export class Permissions {
  readonly #byPrefix = new Map<StoredKey, Map<string, Access>>();
  /** The distinct lengths of the rules' prefixes, longest first. */
  readonly #lengths: readonly number[];

  /** `rules` must have at most one rule per prefix and caller. */
  constructor(readonly rules: readonly Rule[] = []) {
    for (const { prefix, caller, access } of rules) {
      const key = storedKey(prefix);
      const callers = this.#byPrefix.get(key) ?? new Map<string, Access>();
      this.#byPrefix.set(key, callers.set(caller, access));
    }
    this.#lengths = [...new Set([...this.#byPrefix.keys()].map(({ length }) => length))].sort((a, b) => b - a);
  }

  /**
   * Returns the permissions with a rule added or replaced. Throws if there are too many rules, if `changer` would stop
   * being an admin of all keys, or if an admin of some keys would lock out an admin of all keys.
   */
  with(rule: Rule, changer: string): Permissions {
    return this.#changed(inOrder([...this.#others(rule), rule]), rule, changer);
  }

  /** Returns the permissions without the rule for a prefix and caller. Throws like `with`. */
  without(rule: Pick<Rule, "prefix" | "caller">, changer: string): Permissions {
    return this.#changed(this.#others(rule), rule, changer);
  }

  /** Whether the caller may do everything. */
  isAdmin(caller: string): boolean {
    return this.rules.length === 0 || caller === "" || this.#deniedIn(caller, ALL_KEYS, "admin") === undefined;
  }

  /** Throws PERMISSION_DENIED, which names the selected keys, unless the caller may do this with all of them. */
  check(caller: string, selection: Selection, needed: Access): void {
    const denied = this.#deniedTo(caller, selection, needed);
    if (denied === undefined) return;
    const part = covers(denied, boundsOf(selection)) ? "" : `, and lacks it for ${prefixText(textOf(denied))}`;
    throw refusal(caller, needed, selectionText(selection) + part);
  }

  /**
   * Like `check`, for a command that is applied from the Raft log. The error names the prefix at which the right is
   * missing. Its text must be identical in all versions of Cell, because sessions store it as replicated state and
   * count its length.
   */
  checkInLog(caller: string, selection: Selection, needed: Access): void {
    const denied = this.#deniedTo(caller, selection, needed);
    if (denied !== undefined) throw refusal(caller, needed, prefixText(textOf(denied)));
  }

  #deniedTo(caller: string, selection: Selection, needed: Access): StoredKey | undefined {
    return this.rules.length === 0 || caller === "" ? undefined : this.#deniedIn(caller, boundsOf(selection), needed);
  }

  #others({ prefix, caller }: Pick<Rule, "prefix" | "caller">): Rule[] {
    return this.rules.filter((other) => other.prefix !== prefix || other.caller !== caller);
  }

  #changed(rules: Rule[], { prefix, caller }: Pick<Rule, "prefix" | "caller">, changer: string): Permissions {
    if (rules.length > RULES_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `there are ${RULES_MAX} rules already: remove some, or use longer ones`,
      );
    }
    const next = new Permissions(rules);
    const lost = this.#adminsFor(changer).find((admin) => !next.isAdmin(admin));
    if (lost === undefined) return next;
    const denied = textOf(next.#deniedIn(lost, ALL_KEYS, "admin")!);
    const wayOut = lost === caller && denied === prefix
      ? "another admin of all keys can do that, or first remove all other rules"
      : `first set_rule prefix=${denied} caller=${lost} access=admin`;
    throw new CellError("FAILED_PRECONDITION", `with this change ${lost} could no longer change all rules: ${wayOut}`);
  }

  /** Returns the callers that must remain admins of all keys after `changer` changes the rules. */
  #adminsFor(changer: string): string[] {
    if (this.isAdmin(changer)) return [changer];
    const named = this.rules.filter(({ prefix, access }) => prefix === "" && access === "admin");
    return named.map(({ caller }) => caller).filter((caller) => this.isAdmin(caller));
  }

  /** The prefix at which a right is missing, if any. */
  #deniedIn(caller: string, bounds: Bounds, needed: Access): StoredKey | undefined {
    const isEnough = (access: Access) => ACCESSES.indexOf(access) >= ACCESSES.indexOf(needed);
    const length = this.#lengths.find((length) => this.#decides(caller, bounds.from.slice(0, length), bounds));
    const prefix = bounds.from.slice(0, length ?? 0);
    if (!isEnough(this.#accessOf(caller, prefix) ?? "none")) return prefix;
    if (isOneKey(bounds)) return undefined;
    for (const inner of this.#byPrefix.keys()) {
      if (overlaps(inner, bounds) && !covers(inner, bounds) && !isEnough(this.#accessOf(caller, inner) ?? needed)) {
        return inner;
      }
    }
    return undefined;
  }

  #decides(caller: string, prefix: StoredKey, bounds: Bounds): boolean {
    return this.#accessOf(caller, prefix) !== undefined && covers(prefix, bounds);
  }

  #accessOf(caller: string, prefix: StoredKey): Access | undefined {
    const callers = this.#byPrefix.get(prefix);
    return callers?.get(caller) ?? callers?.get(EVERYBODY);
  }
}

function refusal(caller: string, needed: Access, keys: string): CellError {
  return new CellError("PERMISSION_DENIED", `${caller} needs the right "${needed}" for ${keys}: an admin can give it`);
}

function prefixText(prefix: string): string {
  return prefix === "" ? "all keys" : `keys that begin with "${prefix}"`;
}

function selectionText(selection: Selection): string {
  // Shorten the keys, because their length has not been validated yet.
  const short = (key: string): string => shortened(key, KEY_BYTES_MAX);
  if ("key" in selection) return `the key "${short(selection.key)}"`;
  if ("prefix" in selection) return prefixText(short(selection.prefix));
  const { from, to } = selection;
  return `the keys at or after "${short(from)}"${to === undefined ? "" : ` and before "${short(to)}"`}`;
}

/** Sorts rules by prefix and caller, so that their order of creation has no effect. */
function inOrder(rules: readonly Rule[]): Rule[] {
  const nameOf = ({ prefix, caller }: Rule) => `${storedKey(prefix)}\0${caller}`;
  return rules.toSorted((a, b) => nameOf(a) < nameOf(b) ? -1 : 1);
}

function isOneKey({ from, end }: Bounds): boolean {
  return end !== undefined && end.length === from.length + 1 && end.startsWith(from) && end.endsWith("\0");
}

/** Whether all keys in the bounds begin with a prefix. */
function covers(prefix: StoredKey, { from, end }: Bounds): boolean {
  const prefixEnd = endOfPrefix(prefix);
  return from.startsWith(prefix) && (prefixEnd === undefined || (end !== undefined && end <= prefixEnd));
}
