import { nameList } from "../../base/mod.ts";
import {
  type AgentMethods,
  type DeployAnswer,
  type KeepAnswer,
  type SecretSetting,
  shortNodeId,
} from "../../service/agent_api/mod.ts";
import type { KnownEntry } from "../../service/history/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import { releaseKey } from "./kept.ts";

const NODE_CHANGES = { stop: "stopped", restart: "restarted", remove: "removed" } as const;

/** An entry about a request, before it has its time and its node. */
export type Change = Omit<KnownEntry, "at"> & {
  readonly service: string;
  /** Whether the request has changed nothing, and matters only as the first after a service's failed release. */
  readonly isAcceptance?: true;
};

type AnswerOf<Result> = Result extends AsyncIterable<infer Item> ? Item : Awaited<Result>;

type Describers = {
  readonly [Method in keyof AgentMethods]?: (
    answer: AnswerOf<ReturnType<AgentMethods[Method]>>,
    ...args: Parameters<AgentMethods[Method]>
  ) => Change[];
};

/** The methods that leave an entry when they succeed. */
const DESCRIBERS: Describers = {
  deploy: deployed,
  deployCanary: deployed,
  deployScaled: deployed,
  keep: (answer) => answer.action === "unchanged" ? [accepted(answer.service)] : deployed(answer),
  finishAppDeploy: (_, _app, services) => services.map(accepted),
  install: (answers) => answers.flatMap(deployed),
  rollback: rolledBack,
  undoRelease: (answer) =>
    released("undone", answer, `the deploy kept crashing and was undone; release ${answer.again} runs again`),
  restoreAppMember: (answer, app, service) =>
    answer ? rolledBack(answer) : [{ kind: "rollback", service, text: `ended by a rollback of ${app}` }],
  setSecrets: secretsChanged,
  provideSecrets: (answers, _app, _made, receivers) =>
    receivers.filter(({ lacks }) => lacks.length > 0).flatMap(({ service, lacks }) => {
      const answer = answers.find((one) => one.service === service) ?? null;
      return secretsChanged(answer, service, lacks.map((name) => ({ name, value: "" })));
    }),
  providePatternSecrets: (answer, service) =>
    answer ? changed(service, "its secrets from patterns of stages were changed") : [],
  scale: (_, service, replicas) => changed(service, `scaled to ${replicas}`),
  stop: (_, service) => changed(service, "stopped on request"),
  restart: (_, service) => changed(service, "restarted on request"),
  remove: (_, service, species) => changed(service, species === undefined ? "removed" : `species ${species} removed`),
  changeOn: (_, service, node, change) =>
    changed(
      service,
      `${typeof change === "number" ? `scaled to ${change}` : NODE_CHANGES[change]} on ${shortNodeId(node)}`,
    ),
  move: (_, service) => changed(service, "a move was requested"),
  takeOverData: (_, service) => changed(service, "its data was taken over on request"),
  deleteRemovedData: (_, service) => changed(service, "its data was deleted"),
};

/** The same for the methods that answer with a stream of one item. */
const STREAM_DESCRIBERS: Describers = {
  restoreData: ({ time }, service) => changed(service, `its data was restored to ${time.toISOString()}`),
  restoreKey: ({ time }, service) => changed(service, `one of its keys was restored to ${time.toISOString()}`),
  deleteKey: (_, service) => changed(service, "one of its keys was deleted"),
  refillStageData: (_, service) => changed(service, "its data was replaced by that of production"),
  pushData: (_, service) => changed(service, "its data was replaced by pushed files"),
};

/** Returns one object with the methods of `handlers`, which passes each change to `record`, whatever its client. */
export function recordingRequests(handlers: Record<string, Handler>, record: (change: Change) => void): object {
  return Object.fromEntries(
    Object.entries(handlers).map(([method, { fn, self }]) => {
      const describe = DESCRIBERS[method as keyof AgentMethods] ?? STREAM_DESCRIBERS[method as keyof AgentMethods];
      if (describe === undefined) return [method, fn.bind(self)];
      const recorded = (answer: unknown, args: unknown[]): unknown => {
        for (const change of Reflect.apply(describe, undefined, [answer, ...args])) record(change);
        return answer;
      };
      async function call(...args: unknown[]): Promise<unknown> {
        return recorded(await Reflect.apply(fn, self, args), args);
      }
      async function* stream(...args: unknown[]): AsyncGenerator<unknown> {
        for await (const answer of Reflect.apply(fn, self, args)) yield recorded(answer, args);
      }
      return [method, method in STREAM_DESCRIBERS ? stream : call];
    }),
  );
}

function deployed(answer: DeployAnswer): Change[] {
  return released("deploy", answer, `release ${answer.release} deployed`);
}

function accepted(service: string): Change {
  return { kind: "change", service, text: "deployed again with the code that runs", isAcceptance: true };
}

function rolledBack(answer: KeepAnswer): Change[] {
  const earlier = answer.again === null ? "" : ` to release ${answer.again}`;
  return released("rollback", answer, `rolled back${earlier} as release ${answer.release}`);
}

function released(kind: Change["kind"], { service, release, action }: DeployAnswer, text: string): Change[] {
  if (action === "unchanged") return [];
  if (action === "configured") return [{ kind, service, release, text: `settings of release ${release} changed` }];
  return [{ kind, service, release, text, key: releaseKey(release) }];
}

function secretsChanged(answer: KeepAnswer | null, service: string, secrets: readonly SecretSetting[]): Change[] {
  const text = [...Map.groupBy(secrets, ({ value }) => value === null ? "removed" : "set")]
    .map(([verb, group]) => `${nameList(group.map(({ name }) => name))} ${verb}`).join(", ");
  if (answer === null) return [{ kind: "secret", service, text }];
  return released("secret", answer, `${text} in release ${answer.release}`);
}

function changed(service: string, text: string): Change[] {
  return [{ kind: "change", service, text }];
}
