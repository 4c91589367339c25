/**
 * A store without rules is fully open to every caller except untrusted code: installed services, and services sandboxed
 * to their own files. Those may use neither the agents' keys and leases nor the admin methods. Once a rule exists, only
 * the rules decide. A service of a stage may use only its stage's keys and leases, whatever the rules say. Confined
 * code may use only its own leases, the keys below its application's name, and those of a rule that names it.
 *
 * The called member checks this before it submits a command. So the log's format and meaning are unchanged, and members
 * of earlier versions apply it identically.
 */
import { CellError, COMMAND_SERVICE, realmParts, stageKeyPrefix, stageSuffix } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { isUntrustedCaller, stageOfCaller } from "../identity/mod.ts";
import { type Action, type KeyValueStore, type Selection, selectsPrefix } from "../kv/mod.ts";
import { callerName, type StoreMember } from "../member/mod.ts";
import { confinementOf } from "../../service/mod.ts";

/** The agents keep their keys below this prefix. */
const AGENTS_PREFIX = "cell/";
const AGENTS_KEYS = `use the agents' keys, which begin with "${AGENTS_PREFIX}", nor a range that includes them`;
const AGENTS_LEASES = "use the agents' leases";
const OTHER_KEYS = "use other keys than those that begin with cell-stage/$CELL_STAGE/";
const OTHER_LEASES = "use the leases of others";
const ADMIN = "change the store's rules, limits or members, or save or restore it";

/**
 * Access checks for the current call, which throw PERMISSION_DENIED. They look up the caller only if the result depends
 * on it.
 */
export class UntrustedCallerGuard {
  readonly #caller = callerName();
  /**
   * The stage suffix of the calling service's name, if it has one. The name alone does not prove that the caller
   * belongs to that stage; `#stage` checks that.
   */
  readonly #suffix = stageSuffix(this.#caller);
  readonly #peer = currentCall()?.peer;
  readonly #realm = confinementOf(this.#peer, "the store");

  constructor(private readonly member: Pick<StoreMember, "service" | "storeFor">) {}

  /** Whether the caller needs checking. False for commands, agents and members. */
  get applies(): boolean {
    return this.#peer !== undefined && ![COMMAND_SERVICE, NUCLEUS, this.member.service].includes(this.#caller);
  }

  /** Checks a command before it is submitted. */
  async assertAction(action: Action): Promise<void> {
    switch (action.kind) {
      case "grant_lease":
      case "open_session":
        return;
      case "end_leases":
        return await this.assertLeases(action.leases);
      case "transaction": {
        const operations = [...action.success, ...action.failure];
        const selections = [...action.conditions, ...operations].map((one) => "key" in one ? one : one.selection);
        if (selections.some((one) => this.#leavesStage(one))) await this.#assertProduction(OTHER_KEYS);
        if (selections.some((one) => this.#leavesRealm(one))) {
          this.#assertShared(await this.member.storeFor(), selections);
        }
        if (selections.some(selectsAgentsKeys)) await this.#assert(await this.member.storeFor(), AGENTS_KEYS);
        return await this.assertLeases(operations.flatMap((one) => one.kind === "put" && one.lease || []));
      }
      default:
        return await this.assertAdmin(await this.member.storeFor());
    }
  }

  /** Checks a read of `store`. */
  async assertKeys(store: KeyValueStore, selection: Selection): Promise<void> {
    if (this.#leavesStage(selection)) await this.#assertProduction(OTHER_KEYS);
    this.#assertShared(store, [selection]);
    if (this.applies && selectsAgentsKeys(selection)) await this.#assert(store, AGENTS_KEYS);
  }

  /**
   * Checks that the caller may use these leases. Agents' leases are protected, because ending one deletes the agent's
   * key.
   */
  async assertLeases(leases: readonly number[]): Promise<void> {
    if (!this.applies || leases.length === 0) return;
    const stale = await this.member.storeFor("stale");
    const store = leases.every((id) => stale.lease(id) !== undefined) ? stale : await this.member.storeFor();
    if (leases.some((id) => this.#isOutside(store.lease(id)?.owner))) await this.#assertProduction(OTHER_LEASES);
    if (leases.some((id) => (store.lease(id)?.owner ?? this.#caller) !== this.#caller)) {
      this.#assertUnconfined(OTHER_LEASES);
    }
    if (leases.some((id) => store.lease(id)?.owner === NUCLEUS)) await this.#assert(store, AGENTS_LEASES);
  }

  /** Checks a method that only admins may call. */
  async assertAdmin(store: KeyValueStore): Promise<void> {
    this.#assertUnconfined(ADMIN);
    await this.#assertProduction(ADMIN);
    await this.#assert(store, ADMIN);
  }

  /** The leases of `store` that the caller may see. */
  async visibleLeases(store: KeyValueStore): Promise<ReturnType<KeyValueStore["leasesFor"]>> {
    const leases = store.leasesFor(this.#caller);
    if (this.#realm !== undefined) return leases.filter(({ owner }) => owner === this.#caller);
    if (await this.#stage() !== undefined) return leases.filter(({ owner }) => !this.#isOutside(owner));
    const others = leases.filter(({ owner }) => owner !== NUCLEUS);
    return others.length < leases.length && await this.#isRestricted(store) ? others : leases;
  }

  #leavesRealm(selection: Selection): boolean {
    if (this.#realm === undefined) return false;
    const { app, stage } = realmParts(this.#realm);
    return !isWithin(selection, `${stage === undefined ? "" : stageKeyPrefix(stage)}${app}/`);
  }

  #assertShared({ rules }: KeyValueStore, selections: readonly Selection[]): void {
    const isShared = (selection: Selection): boolean =>
      rules.some(({ caller, prefix }) =>
        caller === this.#caller && prefix.endsWith("/") && isWithin(selection, prefix)
      );
    if (selections.every((one) => !this.#leavesRealm(one) || isShared(one))) return;
    this.#assertUnconfined(`use other keys than those that begin with "${realmParts(this.#realm!).app}/"`);
  }

  #assertUnconfined(attempted: string): void {
    if (this.#realm === undefined) return;
    throw new CellError(
      "PERMISSION_DENIED",
      `${this.#caller} is confined to ${this.#realm}, so it may not ${attempted}`,
    );
  }

  #leavesStage(selection: Selection): boolean {
    return this.#suffix !== undefined && !isWithin(selection, stageKeyPrefix(this.#suffix));
  }

  #isOutside(owner: string | undefined): boolean {
    return this.#suffix !== undefined && owner !== undefined && stageSuffix(owner) !== this.#suffix;
  }

  async #stage(): Promise<string | undefined> {
    return this.#peer && await stageOfCaller(this.#caller, this.#peer);
  }

  async #assertProduction(attempted: string): Promise<void> {
    const stage = await this.#stage();
    if (stage === undefined) return;
    throw new CellError(
      "PERMISSION_DENIED",
      `${this.#caller} belongs to the stage ${stage}, so it may not ${attempted}`,
    );
  }

  async #assert(store: KeyValueStore, attempted: string): Promise<void> {
    if (!await this.#isRestricted(store)) return;
    throw new CellError(
      "PERMISSION_DENIED",
      `${this.#caller} is installed or has a sandbox of its own, so it may not ${attempted}: a rule can allow that`,
    );
  }

  async #isRestricted({ rules }: KeyValueStore): Promise<boolean> {
    return this.applies && rules.length === 0 && await isUntrustedCaller(this.#caller, this.#peer!);
  }
}

function selectsAgentsKeys(selection: Selection): boolean {
  return "key" in selection ? selection.key.startsWith(AGENTS_PREFIX) : selectsPrefix(selection, AGENTS_PREFIX);
}

/** Reports whether all selected keys start with `prefix`. It must end in "/", whose successor is "0". */
function isWithin(selection: Selection, prefix: string): boolean {
  if ("key" in selection) return selection.key.startsWith(prefix);
  if ("prefix" in selection) return selection.prefix.startsWith(prefix);
  return selection.from.startsWith(prefix) && selection.to !== undefined && selection.to <= `${prefix.slice(0, -1)}0`;
}
