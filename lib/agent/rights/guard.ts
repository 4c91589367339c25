import { CellError, notStartedError, SECOND, shortened } from "../../base/mod.ts";
import { isServiceName, NUCLEUS } from "../../host/home/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import { AGENT_SCHEMA, type Grant, type Level } from "../../service/agent_api/mod.ts";
import type { KnownEntry } from "../../service/history/mod.ts";
import type { GrantStore } from "./grant_store.ts";
import { Rights } from "./rights.ts";
import type { NameFacts, ServiceNames } from "./service_names.ts";
import { type AnyRow, rowOf } from "./table.ts";

const LEVELS: readonly Level[] = ["view", "deploy", "admin"];
/** How long a stream goes by one decision. */
const DECISION_MS = 1 * SECOND;
const WHAT_LENGTH_MAX = 100;

/** The dependencies of `Guard`. */
export interface GuardOptions {
  readonly grants: Pick<GrantStore, "ofKey" | "refresh">;
  readonly names: NameFacts & Pick<ServiceNames, "claim">;
  record(entry: Omit<KnownEntry, "at">): void;
}

/** Decides the calls of one key, each by the grant that the key has at that moment. */
export class Guard {
  constructor(private readonly key: string, private readonly options: GuardOptions) {}

  /** Throws PERMISSION_DENIED if the key has no grant. */
  rights(): Rights {
    const grant = this.options.grants.ofKey(this.key);
    if (grant !== undefined) return new Rights(grant, this.options.names);
    throw notStartedError("PERMISSION_DENIED", "this ssh key has no access: it was removed, or has expired");
  }

  /** Wraps a method's handler in its row. */
  handler(method: string, { fn, self }: Handler): Handler {
    const row = rowOf(method);
    const admit = async (args: unknown[]): Promise<Rights> => {
      const rights = await this.decide(method, row, args);
      if (row?.notes !== undefined) {
        this.#note(rights.grant, row, args, row.notes === true ? method : row.notes(...args));
      }
      return rights;
    };
    const shown = (answer: unknown, rights: Rights): unknown =>
      rights.grant.level === "admin" || row!.shows === undefined ? answer : row!.shows(answer, rights);
    const call = async (...args: unknown[]): Promise<unknown> => {
      const rights = await admit(args);
      const claim = rights.grant.level === "admin" ? undefined : row!.claims?.(rights, ...args);
      const answer = await Promise.try(() => Reflect.apply(fn, self, args)).catch((error: unknown) => {
        throw this.#ifRefused(error, rights.grant, method, row, args);
      });
      if (claim !== undefined) this.options.names.claim(claim);
      return shown(answer, rights);
    };
    const decideAgain = (args: unknown[]): Promise<Rights> => this.decide(method, row, args);
    const ifRefused = (error: unknown, grant: Grant, args: unknown[]): unknown =>
      this.#ifRefused(error, grant, method, row, args);
    async function* items(grant: Grant, args: unknown[]): AsyncGenerator<unknown> {
      try {
        yield* Reflect.apply(fn, self, args);
      } catch (error) {
        throw ifRefused(error, grant, args);
      }
    }
    async function* stream(...args: unknown[]): AsyncGenerator<unknown> {
      let rights = await admit(args);
      let decidedAtMs = performance.now();
      for await (const item of items(rights.grant, args)) {
        if (performance.now() - decidedAtMs > DECISION_MS) {
          rights = await decideAgain(args);
          decidedAtMs = performance.now();
        }
        const part = shown(item, rights);
        if (part !== undefined) yield part;
      }
    }
    return { fn: AGENT_SCHEMA.methods[method]!.resultStream ? stream : call };
  }

  /** Returns the rights with which a call may go on. Throws PERMISSION_DENIED, and records that. */
  async decide(what: string, row: AnyRow | undefined, args: unknown[]): Promise<Rights> {
    let rights = this.rights();
    if (row !== undefined && isAllowed(row, rights, args)) return rights;
    if (row !== undefined && hasLevel(rights.grant, row) && !row.isOptional) {
      // The person's last command may have gone to another node, and be faster than gossip.
      await this.options.grants.refresh();
      rights = this.rights();
      if (isAllowed(row, rights, args)) return rights;
    }
    throw this.#refusal(rights, shortened(what, WHAT_LENGTH_MAX), row, args);
  }

  #refusal(rights: Rights, what: string, row: AnyRow | undefined, args: unknown[]): CellError {
    const { name, level, apps, stages } = rights.grant;
    const services = row === undefined ? [] : servicesOf(row, args).filter(isServiceName);
    const service = services.find((one) => !rights.reaches(one)) ?? services[0];
    if (!row?.isOptional) {
      this.options.record({ kind: "refusal", service: service ?? NUCLEUS, user: name, text: `refused: ${what}` });
    }
    const scope = `${apps.join(", ")}${stages.length === 0 ? "" : ` in the stages ${stages.join(", ")}`}`;
    const refused = `${what}${service === undefined ? "" : ` for ${service}`}`;
    return notStartedError("PERMISSION_DENIED", `${name} may only ${level} ${scope}: ${refused} is not allowed`);
  }

  /** Records a refusal that a method has made itself, such as of a package that asks for too much. Returns `error`. */
  #ifRefused(error: unknown, { name }: Grant, method: string, row: AnyRow | undefined, args: unknown[]): unknown {
    if (!(error instanceof CellError) || error.code !== "PERMISSION_DENIED") return error;
    const service = (row && servicesOf(row, args).find(isServiceName)) ?? NUCLEUS;
    this.options.record({ kind: "refusal", service, user: name, text: `refused: ${method}` });
    return error;
  }

  /** An entry about no service is the agent's, so that only those see it who see everything. */
  #note({ name }: Grant, row: AnyRow, args: unknown[], text: string): void {
    for (const service of row.on === undefined ? [NUCLEUS] : servicesOf(row, args)) {
      this.options.record({ kind: "access", service, user: name, text });
    }
  }
}

function isAllowed(row: AnyRow, rights: Rights, args: unknown[]): boolean {
  if (rights.grant.level === "admin") return true;
  return hasLevel(rights.grant, row) && servicesOf(row, args).every((service) => rights.reaches(service)) &&
    (row.when?.(rights, ...args) ?? true);
}

function hasLevel(grant: Grant, row: AnyRow): boolean {
  return LEVELS.indexOf(grant.level) >= LEVELS.indexOf(row.level);
}

function servicesOf(row: AnyRow, args: unknown[]): string[] {
  return [row.on?.(...args) ?? []].flat();
}
