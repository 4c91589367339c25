import { KIB } from "../../base/mod.ts";
import type { HttpSettings } from "../http_settings/mod.ts";

/** The maximum size of `[cell.http] error_page`. */
export const ERROR_PAGE_BYTES_MAX: number = 256 * KIB;

/** The keys of a `cell.toml` that concern an image. In a manifest, `volumes` and `port` include the image's defaults. */
export interface ImageSettings {
  /** The value of `image`, as it was written. */
  readonly reference: string;
  /** The context of a Dockerfile, relative to the service's folder. @default the Dockerfile's folder */
  readonly buildContext?: string;
  /** The arguments of a Dockerfile: each is NAME=VALUE, or the name of a variable of the deploy. */
  readonly buildArgs?: readonly string[];
  /** Replaces the image's Entrypoint and drops its Cmd. An empty list leaves only `command`. */
  readonly entrypoint?: readonly string[];
  /** "USER" or "USER:GROUP", as names or numbers. */
  readonly user?: string;
  readonly workdir?: string;
  /** The absolute paths in the image that lie in the data folder, sorted. */
  readonly volumes: readonly string[];
  /**
   * The sources of mounts, by their absolute path in the image. A source is a packed path relative to the service's
   * folder, `{secret:NAME}`, or a `HostMount`.
   */
  readonly mounts: { readonly [target: string]: string };
  /** The port of `[cell.http]` or `[cell.tcp]`. Without it the program listens at `$PORT`. */
  readonly port?: number;
  /** Further ports that other images reach through `uses`. */
  readonly expose?: readonly number[];
  /** The commands of this image, and the other images, that run beside the program, by name. */
  readonly sidecars?: { readonly [name: string]: readonly string[] | SidecarImage };
  /** The machine's devices, or folders of them, by their path there and in the image. */
  readonly devices?: readonly string[];
  /** Whether Cell sets `HOST`, `PORT` and the variables of `uses`. @default true */
  readonly hasPortVariables?: boolean;
  /** The services that an application's deploy finishes first. */
  readonly after?: readonly string[];
}

/** A sidecar with an image of its own. */
export interface SidecarImage extends Pick<ImageSettings, "entrypoint" | "user" | "workdir"> {
  /** The reference, as it was written. */
  readonly image: string;
  readonly command?: readonly string[];
}

/** `[cell.ports]`: the program's port for each public port. "{port}" is that of `[cell.http]` or `[cell.tcp]`. */
export type PortTable = { readonly [publicPort: string]: number | "{port}" };

/** The keys of `[cell.health]`. */
export interface HealthSettings {
  readonly command: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly retries: number;
  readonly isAwaited: boolean;
}

/** The host names of the services that a service reaches in a shared network, by their short names. It is among them. */
export type PeerNames = { readonly [service: string]: readonly string[] };

/** The keys of a `cell.toml` that concern a foreign program, HTTP and TCP. */
export interface ProgramSettings {
  /** Every foreign program has one. It is empty if an image runs its own Cmd. */
  readonly command?: readonly string[];
  readonly image?: ImageSettings;
  readonly stopSignal: NodeJS.Signals;
  /** A cron expression. If set, the command runs to completion at these times. */
  readonly cron?: string;
  readonly timeZone?: string;
  readonly runTimeoutMs?: number;
  readonly retries?: number;
  readonly uses: readonly string[];
  /** Absent unless the application has a shared network. */
  readonly peers?: PeerNames;
  readonly http?: HttpSettings;
  readonly health?: HealthSettings;
  /** Without `[cell.http]`, a "{port}" in `ports` implies `[cell.tcp]`. */
  readonly isTcp: boolean;
  /** Absent if the table is empty. */
  readonly ports?: PortTable;
}

/** An HTTP request without its body. */
export interface RequestHead {
  readonly method: string;
  /** The path and the query. */
  readonly target: string;
  /**
   * Alternating lower-case names and values. Each character is one byte. Includes `host`, but no hop-by-hop headers.
   */
  readonly headers: readonly string[];
  /** The client's IP address. */
  readonly address: string;
}

/** An HTTP response without its body. */
export interface ResponseHead {
  readonly status: number;
  /** Alternating lower-case header names and values, as in `RequestHead`. A name may repeat. */
  readonly headers: readonly string[];
}

/** An item of a response. After a response with a status of 500 or more, the call ends with the error UNKNOWN. */
export interface ResponsePart {
  /** The response head. Only the first part has it. */
  readonly head?: ResponseHead;
  readonly bytes: Uint8Array;
  /** Whether the body is complete. A call that ends before such a part has a broken response. */
  readonly isLast: boolean;
}

/** A whole message of a WebSocket. Text is UTF-8. A close has its reason as bytes, and is the last message of its direction. */
export interface SocketMessage {
  readonly kind: "text" | "binary" | "close";
  readonly bytes: Uint8Array;
  /** The close code, if this is a close that has one. For a binary message, see `upgrades.ts`. */
  readonly code?: number;
}

/**
 * An item from the server of a WebSocket; it has one of the two fields. The response to the handshake comes first, and messages
 * follow if its status is 101.
 */
export interface SocketPart {
  readonly response?: ResponsePart;
  readonly message?: SocketMessage;
}
