/**
 * The gate decides which requests the gateway answers, and with which rights.
 *
 * **A loopback address keeps out other machines, but not web pages.** Any page that the user opens can send requests to
 * localhost. So the gate refuses an unknown Host (DNS rebinding), an Origin that is not listed, and requests that the
 * browser marks as cross-site. A page with a listed origin may call services, but may not read logs.
 *
 * **Requests need a token, on loopback too**, because any proxy on the machine makes its visitors look local. Only
 * published hosts and the probes are open. A token names the services that it may call, and separately whether it may read logs
 * and metrics ("observe"). It is random, and the node stores only its hash, in one file per token. Commands write these
 * files: the role has no method that creates tokens, because every member of the cluster could call it. Rejected:
 * cookies and Basic authentication, which a browser also adds to a foreign page's requests; and signed tokens, which
 * need a revocation list anyway.
 *
 * **With `tokens = false`, a loopback client is not always a user of the machine.** A service that sees only its own files, or was installed
 * from elsewhere, reaches loopback too. While such a service runs, the gate asks the kernel which process owns the
 * socket of each request without a token (`local_services.ts`). Such a service may not observe, and may call only
 * services whose access list admits it. Rejected: closing the port in the sandbox, which needs a network namespace.
 */
export { assertListAdmits } from "./access_list_check.ts";
export { LocalServices } from "./local_services.ts";
export { ProxyWarning } from "./proxy_warning.ts";
export { Gate, withoutToken } from "./request_gate.ts";
export { AllowedHosts } from "./allowed_hosts.ts";
export {
  listTokens,
  newToken,
  revokeToken,
  storeToken,
  type TemporaryToken,
  temporaryToken,
  TOKEN_RATE_DEFAULT,
  type TokenRecord,
} from "./token_files.ts";
export { TokenGrants } from "./token_grants.ts";
export { assertObserves, EMPTY_GRANT, type Grant, offersMethod } from "./request_permissions.ts";
