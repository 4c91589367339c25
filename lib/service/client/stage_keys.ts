/**
 * Gives each stage (a separate deployment of an application) its own key space in the store. Clients add a prefix to
 * each key, and remove it from replies. The store's servers do the same for clients that do not, but they cannot know
 * the stage of a `cell` command, so clients still need this.
 */
import { stageKeyPrefix } from "../../base/mod.ts";
import { type RemoteCallOptions, ServiceClient } from "../../rpc/routing/mod.ts";

const STORE = "consensus";
/** The fields of requests and answers that hold keys. `NESTED_FIELDS` hold objects with such fields. */
const KEY_FIELDS = ["key", "keys", "prefix", "from", "to", "after", "waits_for"];
const NESTED_FIELDS = ["if", "then", "else", "items", "results", "item", "previous"];
const KEYED_METHODS = ["write", "read", "delete", "range", "txn", "watch", "queue", "leases"];

/** Adds the prefix of `stage` to the keys in the arguments of a store method. */
export function stagedStoreArguments(method: string, args: readonly unknown[], stage: string): readonly unknown[] {
  if (!KEYED_METHODS.includes(method)) return args;
  const prefix = stageKeyPrefix(stage);
  // End an open range just after the stage's keys. The prefix ends in "/", and "0" is the next character.
  return mapKeys(args, (key) => prefix + key, { from: prefix, to: `${prefix.slice(0, -1)}0` }) as unknown[];
}

/** Removes the prefix of `stage` from the keys in an answer of the store. */
export function plainStoreAnswer(answer: unknown, stage: string): unknown {
  const prefix = stageKeyPrefix(stage);
  return mapKeys(answer, (key) => key.startsWith(prefix) ? key.slice(prefix.length) : key);
}

/**
 * Returns the client class for `service`. For the store in a stage, it is a subclass that prefixes keys with the stage.
 */
export function clientClassOf(service: string, stage: string | undefined): typeof ServiceClient {
  return service === STORE && stage !== undefined ? stagedStoreClient(stage) : ServiceClient;
}

function stagedStoreClient(stage: string): typeof ServiceClient {
  return class extends ServiceClient {
    override async call(method: string, args: readonly unknown[], options?: RemoteCallOptions): Promise<unknown> {
      return plainStoreAnswer(await super.call(method, stagedStoreArguments(method, args, stage), options), stage);
    }

    override callSync(method: string, args: readonly unknown[], options?: RemoteCallOptions): unknown {
      return plainStoreAnswer(super.callSync(method, stagedStoreArguments(method, args, stage), options), stage);
    }

    override stream(
      method: string,
      args: readonly unknown[],
      options?: RemoteCallOptions,
    ): AsyncGenerator<unknown, void, void> {
      // Patch `next` instead of wrapping the stream in a generator, which could not be ended while it waits for an
      // item.
      const stream = super.stream(method, stagedStoreArguments(method, args, stage), options);
      const next = stream.next.bind(stream);
      stream.next = async () => {
        const step = await next();
        return step.done ? step : { done: false, value: plainStoreAnswer(step.value, stage) };
      };
      return stream;
    }
  };
}

/**
 * Returns a copy of a store request or reply with `change` applied to each key. A range with one open end gets that end
 * from `bounds`.
 */
function mapKeys(value: unknown, change: (key: string) => string, bounds?: { from: string; to: string }): unknown {
  if (typeof value === "string") return change(value);
  if (Array.isArray(value)) return value.map((item) => mapKeys(item, change, bounds));
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  const fields: Record<string, unknown> = { ...value };
  for (const name of [...KEY_FIELDS, ...NESTED_FIELDS]) {
    if (fields[name] !== undefined) fields[name] = mapKeys(fields[name], change, bounds);
  }
  if (bounds === undefined || (fields["from"] ?? fields["to"]) === undefined) return fields;
  return { ...fields, from: fields["from"] ?? bounds.from, to: fields["to"] ?? bounds.to };
}
