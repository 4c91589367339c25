/** Calls every method of the agent through a real ssh session, as a client that is not `cell` could. */
import { clientLink, GREETING, SERVER_COMMAND, SESSION_SCHEMA } from "../../cmd/remote/protocol.ts";
import { toCellError } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { createClient, type RpcClient } from "../../lib/rpc/mod.ts";
import type { Type } from "../../lib/schema/mod.ts";
import { AGENT_SCHEMA } from "../../lib/service/agent_api/mod.ts";
import type { SshServer } from "../harness/mod.ts";

/** The texts with which the arguments are filled: `service` wherever no other fits the name. */
export interface Subject {
  readonly service: string;
  readonly app: string;
  readonly package: string;
}

/** A session over ssh. */
export class RawSession implements Disposable {
  readonly client: RpcClient;
  readonly #ssh: Bun.Subprocess<"pipe", "pipe", "ignore">;

  constructor(server: SshServer, host: string) {
    const command = ["ssh", "-F", server.clientConfig, host, "true"];
    const { stdin, stdout } = this.#ssh = Bun.spawn(command, { stdin: "pipe", stderr: "ignore" });
    const link = clientLink(host, SERVER_COMMAND, async function* (outgoing) {
      void Promise.allSettled([Array.fromAsync(outgoing, (bytes) => Promise.all([stdin.write(bytes), stdin.flush()]))]);
      let skipped = 0;
      for await (const bytes of stdout) {
        if (skipped + bytes.length > GREETING.length) yield bytes.subarray(Math.max(0, GREETING.length - skipped));
        skipped += bytes.length;
      }
    });
    this.client = createClient(link, { schema: SESSION_SCHEMA, service: host });
  }

  /** A client of the server's agent, or through it of another node's. */
  agent(node?: string): RpcClient {
    const through = (client: RpcClient, method: string, name: string): RpcClient => {
      const open = (bytes: unknown) => client.stream(method, [name, bytes]) as AsyncGenerator<Uint8Array, void, void>;
      return createClient(clientLink(name, NUCLEUS, open), { schema: AGENT_SCHEMA, service: NUCLEUS });
    };
    const own = through(this.client, "connect", NUCLEUS);
    return node === undefined ? own : through(own, "tunnel", node);
  }

  [Symbol.dispose](): void {
    this.#ssh.kill();
  }
}

/** Calls the methods. Returns the answer, first item or error of each one that was not refused, as text. */
export async function walk(
  agent: RpcClient,
  methods: readonly string[],
  subject: Subject,
): Promise<Map<string, string>> {
  const passed = new Map<string, string>();
  for (const method of methods) {
    const { params, resultStream } = AGENT_SCHEMA.methods[method]!;
    const args = params.map(({ name, type, stream }) => stream ? async function* () {}() : sample(type, name, subject));
    try {
      const answer = await (resultStream ? firstOf(agent.stream(method, args)) : agent.call(method, args));
      passed.set(method, Bun.inspect(answer, { depth: Infinity }));
    } catch (thrown) {
      const { code, message } = toCellError(thrown);
      if (code !== "PERMISSION_DENIED") passed.set(method, `${code}: ${message}`);
    }
  }
  return passed;
}

async function firstOf(items: AsyncIterable<unknown>): Promise<unknown> {
  for await (const item of items) return item;
  return undefined;
}

function sample(type: Type, name: string, subject: Subject): unknown {
  switch (type.kind) {
    case "ref":
      return sample(AGENT_SCHEMA.types[type.name]!.type, name, subject);
    case "union":
      return type.members.some(({ kind }) => kind === "null") && name !== "app"
        ? null
        : sample(type.members.find(({ kind }) => kind !== "undefined" && kind !== "null")!, name, subject);
    case "object":
      return Object.fromEntries(
        Object.entries(type.properties).filter(([, { optional }]) => !optional)
          .map(([key, property]) => [key, sample(property.type, key, subject)]),
      );
    case "array":
      return name === "delayed" ? [] : [sample(type.items, name, subject)];
    case "string":
      return name === "app"
        ? subject.app
        : ["package", "sha256", "base"].includes(name)
        ? subject.package
        : subject.service;
    case "tuple":
      return type.items.map((item) => sample(item.type, name, subject));
    case "map":
      return new Map();
    case "literal":
      return type.value;
    case "null":
      return null;
    case "boolean":
      return false;
    case "bytes":
      return new Uint8Array();
    case "date":
      return new Date();
    default:
      return 1;
  }
}
