/** The service that `cell ssh-server` offers on its stdin and stdout. A later version may add methods, and changes none. */
import { type Link, tunnelLink } from "../../lib/net/mod.ts";
import { finishSchema, type Method, objectType, type Schema } from "../../lib/schema/mod.ts";

/** The command that serves one connection. */
export const SERVER_COMMAND = "ssh-server";

/** The command that sshd asks for the keys of grants. */
export const KEYS_COMMAND = "ssh-keys";

/** The marker that the server prints before its first frame. Any earlier output is from a login script. */
export const GREETING = "\0cell ssh-server\0";

/** The interval of the client's heartbeat calls, by which the server detects a lost client. */
export const HEARTBEAT_MS = 10_000;

/** The environment variables that are forwarded to the server. */
export const FORWARDED_VARIABLES = [
  "TERM",
  "NO_COLOR",
  "FORCE_COLOR",
  "CI",
  "CELL_LOG",
  "CELL_STAGE",
  "CELL_TRANSPORT",
];

/** A command for the server to run. */
export interface RunRequest {
  /** The arguments of `cell`. */
  readonly words: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  /** The standard descriptors (0, 1, 2) that are the user's terminal. */
  readonly terminals: readonly number[];
  readonly columns: number;
  readonly rows: number;
}

/** A piece of a command's output for the descriptor `fd`. The last piece has the exit code. */
export interface RunOutput {
  readonly fd: number;
  readonly bytes: Uint8Array;
  readonly exitCode?: number;
}

/** A piece of a backup. The last piece has the summary. */
export interface BackupPiece {
  readonly bytes: Uint8Array;
  readonly summary?: { readonly services: string[]; readonly warnings: string[] };
}

const text = { kind: "string" } as const;
const number = { kind: "number" } as const;
const boolean = { kind: "boolean" } as const;
const bytes = { kind: "bytes" } as const;
const nothing = { kind: "undefined" } as const;
const texts = { kind: "array", items: text } as const;
const input = { name: "input", type: bytes, stream: true } as const;
const service = { name: "service", type: text } as const;
const variables = { kind: "array", items: objectType({ name: text, value: text }) } as const;
const backup: Omit<Method, "gene"> = {
  params: [{ name: "keys", type: boolean }, { name: "data", type: boolean }],
  result: objectType({ bytes }, { summary: objectType({ services: texts, warnings: texts }) }),
  resultStream: true,
};
const terminals = { kind: "array", items: number } as const;
const request = objectType({ words: texts, env: variables, terminals, columns: number, rows: number });

/** The schema of the ssh session's service. `server/serve.ts` describes the methods. */
export const SESSION_SCHEMA: Schema = finishSchema({
  name: SERVER_COMMAND,
  types: {},
  methods: {
    heartbeat: { params: [], result: nothing },
    find: { params: [service], result: nothing },
    connect: { params: [service, input], result: bytes, resultStream: true },
    hasEvents: { params: [], result: boolean },
    foundStore: { params: [], result: text },
    backupWithHoles: backup,
    backupForKey: { ...backup, params: [...backup.params, { name: "publicKey", type: bytes }] },
    run: {
      params: [{ name: "request", type: request }, input],
      result: objectType({ fd: number, bytes }, { exitCode: number }),
      resultStream: true,
    },
    leavesToClient: { params: [{ name: "command", type: text }], result: boolean },
    dashboard: {
      params: [],
      result: objectType({ host: text, port: number, token: text, expiresAtMs: number }),
    },
    gatewayConnection: { params: [input], result: bytes, resultStream: true },
    signal: { params: [{ name: "name", type: text }], result: nothing },
    resize: { params: [{ name: "columns", type: number }, { name: "rows", type: number }], result: nothing },
  },
});

/**
 * Creates a client's link to `service` on `host`. The peer is marked as remote, so that an upload over a slow
 * connection does not starve other calls.
 */
export function clientLink(host: string, service: string, open: Parameters<typeof tunnelLink>[0]): Link {
  const names = { cluster: host, node: host, nodeName: host, address: host, service, instance: service };
  const { link } = tunnelLink(open, { kind: "instance", ...names });
  link.hasGrowingWindows = true;
  return link;
}
