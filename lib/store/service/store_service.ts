import { CellError, COMMAND_SERVICE, SECOND, STAGE_KEYS, stageSuffix } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import {
  type Action,
  type Answer,
  encodeCommand,
  enterQueue,
  isAgentsKey,
  type KeyValueStore,
  lockKey,
  noLease,
  positionInQueue,
  type Selection,
  type Transaction,
  usesOnlyAgentsKeys,
} from "../kv/mod.ts";
import { answerByMs, callerName, type StoreMember } from "../member/mod.ts";
import type * as Api from "../role_api.ts";
import {
  conditionsOf,
  itemOf,
  numberedRequest,
  operationOf,
  putOf,
  rangeOf,
  rangeOptionsOf,
  resultOf,
  selectionOf,
  settingsOf,
} from "./api_conversions.ts";
import { assertNotHeld, rootOf } from "./held_keys.ts";
import { joinPages, joinResults, productionParts, spansStages, splitOperation } from "./production_keys.ts";
import { UntrustedCallerGuard } from "./untrusted_caller_guard.ts";
import { changesOf, WatchCount } from "./watch_stream.ts";

type AnswerOf<Kind extends Answer["kind"]> = Extract<Answer, { kind: Kind }>;

/** The caller of the store's own commands, which no rule restricts. */
const STORE_ITSELF = "";

const encoder = new TextEncoder();

/**
 * Implements the store's methods for keys, leases and access rules. They throw UNAVAILABLE while the store does not
 * answer.
 */
export class StoreService {
  readonly #watches = new WatchCount();

  constructor(private readonly anyMember: StoreMember) {}

  /** The store member. Throws if clients must use another store. */
  private get member(): StoreMember {
    this.anyMember.conflicts.assertChosen();
    return this.anyMember;
  }

  async write({ request, ...put }: Parameters<typeof Api.write>[0]): ReturnType<typeof Api.write> {
    const { revision } = await this.#transact({ success: [putOf(put)] }, request);
    return { revision };
  }

  async read({ key, revision, consistency }: Parameters<typeof Api.read>[0]): ReturnType<typeof Api.read> {
    const store = await this.member.storeFor(consistency);
    await this.#guard().assertKeys(store, { key });
    const caller = actingCaller(isAgentsKey({ key }));
    const [item] = store.range(caller, { key }, revision === undefined ? {} : { revision }).items;
    return item === undefined ? null : itemOf(item);
  }

  async delete({ request, ...keys }: Parameters<typeof Api.delete>[0]): ReturnType<typeof Api.delete> {
    const operation = { kind: "delete", selection: selectionOf(keys) } as const;
    const { results: [result], revision } = await this.#transact({ success: [operation] }, request);
    return { count: result?.kind === "delete" ? result.count : 0, revision };
  }

  async range(request: Parameters<typeof Api.range>[0]): ReturnType<typeof Api.range> {
    const selection = selectionOf(request);
    const { revision, consistency } = request;
    const store = await this.member.storeFor(consistency);
    await this.#guard().assertKeys(store, selection);
    const options = { ...rangeOptionsOf(request), ...(revision === undefined ? {} : { revision }) };
    const parts = spansStages(selection) && hasStageKeys(store, revision) ? productionParts(selection) : [selection];
    const pages = parts.map((part) => store.range(callerName(), part, options));
    return { ...rangeOf(joinPages(pages, options)), revision: pages[0]!.revision };
  }

  async txn({ request, ...txn }: Parameters<typeof Api.txn>[0]): ReturnType<typeof Api.txn> {
    const { succeeded, revision, results } = await this.#transact({
      conditions: (txn.if ?? []).flatMap(conditionsOf),
      success: (txn.then ?? []).map(operationOf),
      failure: (txn.else ?? []).map(operationOf),
    }, request);
    return { succeeded, revision, results: results.map(resultOf) };
  }

  async *watch(request: Parameters<typeof Api.watch>[0]): ReturnType<typeof Api.watch> {
    const { member } = this;
    const caller = callerName();
    this.#watches.begin(caller);
    try {
      yield* changesOf(member, caller, request);
    } finally {
      this.#watches.end(caller);
    }
  }

  async lease({ ttl_secs, request }: Parameters<typeof Api.lease>[0]): ReturnType<typeof Api.lease> {
    const action = { kind: "grant_lease", ttlMs: Math.round(ttl_secs * SECOND) } as const;
    const { lease, ttlMs } = await this.#execute(action, request) as AnswerOf<"lease">;
    return { lease, ttl_secs: ttlMs / SECOND };
  }

  async keep_alive({ lease }: Parameters<typeof Api.keep_alive>[0]): ReturnType<typeof Api.keep_alive> {
    await this.#assertLease(lease);
    await this.#guard().assertLeases([lease]);
    const ttlMs = await this.member.commands.keepAlive(lease, answerByMs());
    if (ttlMs === 0) throw noLease(lease);
    return { lease, ttl_secs: ttlMs / SECOND };
  }

  async revoke({ lease, request }: Parameters<typeof Api.revoke>[0]): ReturnType<typeof Api.revoke> {
    const answer = await this.#execute({ kind: "end_leases", leases: [lease] }, request) as AnswerOf<"leases_ended">;
    if (answer.leases.length === 0) throw noLease(lease);
    return { keys: answer.keys, revision: answer.revision };
  }

  async leases(): ReturnType<typeof Api.leases> {
    const store = await this.member.storeFor("linearizable");
    const { replica } = this.member;
    return (await this.#guard().visibleLeases(store)).map(({ id, ttlMs }) => {
      const remainingMs = replica.remainingMs(id);
      const remaining = remainingMs === undefined ? {} : { remaining_secs: remainingMs / SECOND };
      return { lease: id, ttl_secs: ttlMs / SECOND, ...remaining, keys: store.keysOf(id) };
    });
  }

  async queue({ prefix, lease, value = "" }: Parameters<typeof Api.queue>[0]): ReturnType<typeof Api.queue> {
    const entering = enterQueue(prefix, lease, encoder.encode(value));
    const { results } = await this.#execute(entering) as AnswerOf<"transaction">;
    const waiting = results.at(-1);
    const key = lockKey(prefix, lease);
    const position = waiting?.kind === "range" ? positionInQueue(waiting, key) : undefined;
    if (position === undefined) throw noLease(lease);
    return { key, fence: position.fence, ...(position.waitsFor === undefined ? {} : { waits_for: position.waitsFor }) };
  }

  async session({ lease = 0 }: Parameters<typeof Api.session>[0]): ReturnType<typeof Api.session> {
    const { session } = await this.#execute({ kind: "open_session", lease }) as AnswerOf<"session">;
    return { session };
  }

  async rules(): ReturnType<typeof Api.rules> {
    return [...(await this.member.storeFor("linearizable")).rules];
  }

  async set_rule(rule: Api.Rule): Promise<void> {
    const isTakingBack = rule.caller === COMMAND_SERVICE && rule.access === "admin";
    await this.#execute({ kind: "set_rule", rule }, undefined, isTakingBack ? await this.#ruleChanger() : callerName());
  }

  async remove_rule({ prefix, caller }: Parameters<typeof Api.remove_rule>[0]): Promise<void> {
    await this.#execute({ kind: "remove_rule", prefix, caller }, undefined, await this.#ruleChanger());
  }

  async configure(limits: Api.Limits): ReturnType<typeof Api.configure> {
    if (Object.keys(limits).length > 0) await this.#execute({ kind: "configure", settings: settingsOf(limits) });
    const { settings } = await this.member.storeFor("linearizable");
    const { bytesMax, historyChangesMax, historyBytesMax } = settings;
    return { bytes_max: bytesMax, history_changes_max: historyChangesMax, history_bytes_max: historyBytesMax };
  }

  #guard(): UntrustedCallerGuard {
    return new UntrustedCallerGuard(this.member);
  }

  /**
   * Returns the caller name under which an access rule is changed. A shell command that is not an admin of all keys
   * acts as the store itself, which no rule restricts in any version of Cell, so the operator can always regain
   * control. A command that is an admin keeps its own name, so the check against locking itself out still applies.
   */
  async #ruleChanger(): Promise<string> {
    const caller = callerName();
    return caller !== COMMAND_SERVICE || (await this.member.storeFor()).isAdmin(caller) ? caller : STORE_ITSELF;
  }

  /**
   * Throws unless the caller may use a lease. An unknown lease is looked up with a linearizable read, because this
   * member's copy may not have a new lease yet.
   */
  async #assertLease(lease: number): Promise<void> {
    const store = await this.member.storeFor("stale");
    const isKnown = store.lease(lease) !== undefined;
    (isKnown ? store : await this.member.storeFor("linearizable")).assertLease(callerName(), lease);
  }

  async #transact(
    { conditions = [], success = [], failure = [] }: Partial<Transaction>,
    request: Api.RequestNumber | undefined,
  ): Promise<AnswerOf<"transaction">> {
    for (const one of [...success, ...failure]) if (one.kind === "delete") assertNotAllKeys(one.selection);
    const isSplit = [...success, ...failure].some((one) => one.kind !== "put" && spansStages(one.selection)) &&
      hasStageKeys(await this.member.storeFor("linearizable"));
    const branches = isSplit
      ? { success: success.flatMap(splitOperation), failure: failure.flatMap(splitOperation) }
      : { success, failure };
    const action: Transaction = { kind: "transaction", conditions, ...branches };
    // Only the caller that has opened a session may use it. The agents use none.
    const caller = actingCaller(request === undefined && usesOnlyAgentsKeys(action));
    const answer = await this.#execute(action, request, caller) as AnswerOf<"transaction">;
    return { ...answer, results: joinResults(answer.succeeded ? success : failure, answer.results) };
  }

  /** Submits an action to the group and returns its answer. Throws if the store refuses it. */
  async #execute(action: Action, request?: Api.RequestNumber, caller = callerName()): Promise<Answer> {
    const guard = this.#guard();
    if (guard.applies) await guard.assertAction(action);
    await assertNotHeld(action, callerName(), () => this.member.storeFor("linearizable"));
    const command = encodeCommand({ caller, request: numberedRequest(request), action });
    const answer = await this.member.commands.execute(command, answerByMs());
    if (answer.kind !== "refused") return answer;
    // The error from the log names only a rule's prefix. Check the rights again here, to throw an error that names the
    // requested keys.
    if (answer.code === "PERMISSION_DENIED") {
      (await this.member.storeFor().catch(() => undefined))?.assertRights(caller, action);
    }
    throw new CellError(answer.code, answer.message);
  }
}

/**
 * Throws INVALID_ARGUMENT if a deletion selects all keys, or all of the caller's stage. That usually comes from a variable
 * that is empty by mistake.
 */
function assertNotAllKeys(selection: Selection): void {
  if ("key" in selection) return;
  const root = stageSuffix(callerName()) === undefined ? "" : rootOf(selection);
  const isAll = "prefix" in selection
    ? selection.prefix === root
    : selection.from === root && selection.to?.startsWith(root) !== true;
  if (!isAll) return;
  const advice = "cell kv del --all deletes all keys";
  throw new CellError("INVALID_ARGUMENT", `deleting keys: expected their beginning, found an empty text. ${advice}`);
}

/**
 * Returns the name under which the rules judge the current call. On their own keys the agents act as the store itself,
 * because any first rule would otherwise lock them out, and stop every service that needs a lease. Members of all
 * versions of Cell apply such a command alike, which an exception in `Permissions` would not ensure.
 */
function actingCaller(isForAgentsKeys: boolean): string {
  const caller = callerName();
  return caller === NUCLEUS && isForAgentsKeys ? STORE_ITSELF : caller;
}

/**
 * Reports whether the store has keys of any deployment stage. Only then is a key range split to skip those keys,
 * because a member with an earlier version of Cell cannot rejoin the parts' results if a client repeats the request.
 */
function hasStageKeys(store: KeyValueStore, revision = store.revision): boolean {
  return store.range(STORE_ITSELF, { prefix: STAGE_KEYS }, { limit: 0, revision }).count > 0;
}
