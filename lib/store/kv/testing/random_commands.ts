import type { Random } from "../../../base/sim/mod.ts";
import type { Command } from "../command.ts";
import type { Condition, Operation, RangeOptions, Selection } from "../mod.ts";

/** Few, so that commands meet; some are neighbours in the order of bytes, and not in that of UTF-16. */
const KEYS = ["a", "a/", "a/b", "a/b\0", "a/c", "a0", "b", "b/é", "c\x7f", "é", "\u{ffff}", "\u{1f600}", "\u{10ffff}"];
const PREFIXES = ["", "a", "a/", "b/", "\u{10ffff}", "zz"];
const COMPARISONS = ["equal", "different", "less", "greater"] as const;

/** Commands that anybody might send, in an order that a few clients might send them. */
export class RandomCommands {
  readonly #sessions: { readonly id: number; next: number; readonly sent: Command[] }[] = [];

  /** `leases` tells which leases there are. */
  constructor(private readonly chance: Random, private readonly leases: () => readonly number[]) {}

  /** To be told of sessions that were opened. */
  onSession(id: number): void {
    this.#sessions.push({ id, next: 1, sent: [] });
  }

  next(): Command {
    const { chance } = this;
    if (this.#sessions.length === 0 || !chance.withProbability(0.4)) {
      return { caller: "client", action: this.#action() };
    }
    const session = chance.pick(this.#sessions);
    if (session.sent.length > 0 && chance.withProbability(0.3)) return chance.pick(session.sent.slice(-3));
    const number = session.next++;
    const request = { session: session.id, number, firstOpen: Math.max(1, number - 3) };
    const command = { caller: "client", request, action: this.#action() };
    session.sent.push(command);
    return command;
  }

  selection(): Selection {
    const { chance } = this;
    const kind = chance.integer(0, 3);
    if (kind === 0) return { key: chance.pick(KEYS) };
    if (kind === 1) return { prefix: chance.pick(PREFIXES) };
    return { from: chance.pick(["", ...KEYS]), to: kind === 2 ? undefined : chance.pick(KEYS) };
  }

  options(): RangeOptions {
    const { chance } = this;
    return {
      limit: chance.withProbability(0.5) ? chance.integer(0, 5) : undefined,
      isReverse: chance.withProbability(0.5),
      keysOnly: chance.withProbability(0.2),
      after: chance.withProbability(0.3) ? chance.pick(KEYS) : undefined,
    };
  }

  #action(): Command["action"] {
    const { chance } = this;
    const kind = chance.next();
    if (kind < 0.04) return { kind: "grant_lease", ttlMs: chance.integer(1_000, 9_000) };
    if (kind < 0.07) return { kind: "end_leases", leases: [this.#lease(), this.#lease()] };
    if (kind < 0.1) return { kind: "open_session", lease: this.#lease() };
    if (kind < 0.5) return { kind: "transaction", conditions: [], success: [this.#operation()], failure: [] };
    const list = <T>(make: () => T) => Array.from({ length: chance.integer(0, 4) }, make);
    return {
      kind: "transaction",
      conditions: list(() => this.#condition()).slice(0, 2),
      success: list(() => this.#operation()),
      failure: list(() => this.#operation()),
    };
  }

  /** Mostly one that is there, or none. */
  #lease(): number {
    if (this.chance.withProbability(0.02)) return 999_999;
    return this.chance.withProbability(0.5) ? 0 : this.leases().at(-this.chance.integer(1, 3)) ?? 0;
  }

  #operation(): Operation {
    const { chance } = this;
    const kind = chance.next();
    if (kind < 0.6) {
      const key = chance.pick(KEYS);
      const lease = chance.withProbability(0.3) ? this.#lease() : 0;
      return { kind: "put", key, value: this.#value(), isText: chance.withProbability(0.5), lease };
    }
    if (kind < 0.8) {
      return { kind: "delete", selection: chance.withProbability(0.7) ? { key: chance.pick(KEYS) } : this.selection() };
    }
    return { kind: "range", selection: this.selection(), options: this.options() };
  }

  #condition(): Condition {
    const { chance } = this;
    const key = chance.pick(KEYS);
    const is = chance.pick(COMPARISONS);
    const kind = chance.pick(["exists", "value", "version", "create_revision", "mod_revision", "lease"] as const);
    if (kind === "exists") return { kind, key, expected: chance.withProbability(0.5) };
    return kind === "value" ? { kind, key, is, value: this.#value() } : { kind, key, is, number: chance.integer(0, 9) };
  }

  #value(): Uint8Array {
    return new Uint8Array(this.chance.integer(0, 3)).fill(this.chance.integer(0, 255));
  }
}
