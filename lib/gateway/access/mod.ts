/**
 * The gate decides which requests the gateway answers, and with which rights.
 *
 * **A loopback address keeps machines out, not web pages.** Any page that the user opens can send requests to localhost. So
 * the gate refuses an unknown Host (DNS rebinding), an Origin that is not listed, and requests that the browser marks as
 * coming from another site. A listed page may call, and may not read logs.
 *
 * **Other addresses need tokens.** A token names its services, and separately whether it observes. It is random, and the node
 * stores only its hash, in a file of its own. Commands write these files: the role has no method that makes tokens, because
 * every member of the cluster could call it. Turned down: cookies and Basic authentication, which a browser adds to a foreign
 * page's requests too; signed tokens, which need a list of revoked ones anyway.
 *
 * **Loopback is not always a user of the machine.** A service that sees only its own files, or was installed from elsewhere,
 * reaches loopback too. While one runs, the gate asks the kernel whose socket a request without a token comes from
 * (`local_services.ts`). Such a service observes nothing, and calls only where the access list admits it. Turned down: tokens
 * for everybody as soon as one is deployed, which breaks the owner's scripts; closing the port in the sandbox, which needs a
 * network namespace.
 */
export { assertListAdmits } from "./access_list_check.ts";
export { LocalServices } from "./local_services.ts";
export { ProxyWarning } from "./proxy_warning.ts";
export { Gate, withoutToken } from "./request_gate.ts";
export { AllowedHosts } from "./allowed_hosts.ts";
export { listTokens, newToken, revokeToken, storeToken, type TokenRecord } from "./token_files.ts";
export { TokenGrants } from "./token_grants.ts";
export { assertObserves, EMPTY_GRANT, type Grant } from "./request_permissions.ts";
