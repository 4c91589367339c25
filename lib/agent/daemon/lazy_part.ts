import { AGENT_SCHEMA, METHOD_LISTS } from "../../service/agent_api/mod.ts";

type Methods<Result> = Record<string, (...args: unknown[]) => Result>;

/**
 * Returns handlers for one interface of `AgentMethods` that delegate to the result of `load`, so that the first call
 * loads the code. Every call awaits `load`, so calls keep their order.
 */
export function lazyPart(api: keyof typeof METHOD_LISTS.interfaces, load: () => Promise<object>): object {
  return Object.fromEntries(METHOD_LISTS.interfaces[api].map((name) => {
    const call = async (...args: unknown[]) => await (await load() as Methods<unknown>)[name]!(...args);
    async function* stream(...args: unknown[]): AsyncGenerator<unknown, void, void> {
      yield* (await load() as Methods<AsyncGenerator<unknown, void, void>>)[name]!(...args);
    }
    return [name, AGENT_SCHEMA.methods[name]!.resultStream ? stream : call];
  }));
}
