import { CellError } from "../../base/mod.ts";
import type { Method } from "../../schema/mod.ts";
import { isProxyMethod } from "../../service/proxy_protocol/mod.ts";

/** The rights of a request that has passed the gate. */
export interface Grant {
  /** Whether the request may read the dashboard, logs, metrics and the catalog. */
  readonly observes: boolean;
  /** Whether the service appears in the dashboard, logs, metrics and catalog for this request. */
  maySee(service: string): boolean;
  mayCall(service: string): boolean;
  /** The reason to give in the error for a refused call. */
  readonly callLimit?: string;
  /** The service that made a request without a token, if the access lists of the called services must admit it too. */
  readonly caller?: string;
  /** Aborts when its token is revoked or expires: streams that were opened with it end. */
  readonly revoked: AbortSignal;
}

/** The rights of a request that needs no token. */
export const OPEN_GRANT: Grant = {
  observes: true,
  maySee: () => true,
  mayCall: () => true,
  revoked: new AbortController().signal,
};

/** The rights of a request for the dashboard's own files, which hold no data. */
export const EMPTY_GRANT: Grant = { ...OPEN_GRANT, observes: false, maySee: () => false, mayCall: () => false };

/**
 * Whether a request may see and call a method of a service that it may call. Nobody gets the methods that carry proxied
 * requests, with which a client could forge its address and Host. Only a client that may read the service's logs gets
 * its handlers and schedules: a visitor must not report an order as paid.
 */
export function offersMethod(grant: Grant, service: string, name: string, { on }: Method): boolean {
  return !isProxyMethod(name) && (on === undefined || grant.maySee(service));
}

/** Throws PERMISSION_DENIED unless the request may read the dashboard, logs, metrics and the catalog. */
export function assertObserves(grant: Grant): void {
  if (grant.observes) return;
  const who = grant.caller === undefined ? "this request" : `the service ${grant.caller}`;
  throw new CellError(
    "PERMISSION_DENIED",
    `${who} may only call. The dashboard, logs, metrics and the catalog need a token from: cell gateway token create --observe`,
  );
}
