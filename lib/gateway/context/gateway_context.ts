import type { Hono } from "hono";
import type { GatewaySettings, ListenAddress } from "../../host/home/mod.ts";
import type { RoleHost } from "../../service/role/mod.ts";
import type { Gate, Grant } from "../access/mod.ts";
import type { ClusterView, UserServices } from "../cluster/mod.ts";
import type { Listeners } from "./listeners.ts";
import type { RequestCounter } from "./request_counter.ts";
import type { BusyClient } from "./request_drain.ts";

/** The context of a route: `c.env.grant` and `c.env.server`. */
export interface RouteEnv {
  Bindings: { readonly grant: Grant; readonly server: Bun.Server<unknown> };
}

/** The shared context that each part of the gateway receives. */
export interface Gateway {
  /** The gateway's own service name, which the services that it calls see as their caller. */
  readonly name: string;
  readonly env: RoleHost["env"];
  readonly view: ClusterView;
  /** The cluster's services, without Cell's built-in roles. */
  readonly services: UserServices;
  /**
   * The routes of the HTTP listener, beside the calls. A path has one segment, or begins with `/_cell/`, which is no service's
   * name. A thrown CellError becomes an answer with its status.
   */
  readonly routes: Hono<RouteEnv>;
  readonly listeners: Listeners;
  readonly requests: RequestCounter;
  readonly settings: GatewaySettings;
  /** Aborts when the gateway begins to stop: timers end, and requests that are held get their answer. */
  readonly stopping: AbortSignal;
  /** Returns the `Gate` that checks the Host, origin and token of requests to an HTTP server at this address. */
  gateAt(address: ListenAddress): Gate;
  log(line: string): void;
}

/** The result of starting a part. */
export interface StartedPart {
  /** The part's implementations of the gateway's RPC methods, which `role_api.ts` declares. */
  readonly methods?: object;
  /** Lists the clients of services for which the part has requests open. */
  busyClients?(): BusyClient[];
  /** Called after the listeners have closed. Must enforce its own timeout. */
  stop?(): Promise<void> | void;
}

/** Starts one part of the gateway. */
export type GatewayPart = (gateway: Gateway) => Promise<StartedPart | void> | StartedPart | void;
