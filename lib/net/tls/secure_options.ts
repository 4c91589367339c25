import { constants } from "node:crypto";
import type { Credentials } from "../identity/mod.ts";

/** Returns the current credentials. It is called for each handshake, so a renewed certificate needs no new listener. */
export type CredentialsSource = () => Credentials;

/** The ALPN protocol name. A peer that does not offer it is refused. */
export const PROTOCOL = "cell/1";
/** The protocol list in ALPN's wire format: each name with a length prefix (RFC 7301). */
const PROTOCOLS = Buffer.concat([Uint8Array.of(PROTOCOL.length), Buffer.from(PROTOCOL)]);

/** TLS 1.3 and nothing older. And no tickets: a client that comes back shows its certificate again. */
const VERSIONS = constants.SSL_OP_NO_TLSv1 | constants.SSL_OP_NO_TLSv1_1 | constants.SSL_OP_NO_TLSv1_2 |
  constants.SSL_OP_NO_TICKET;

/** The TLS options that both Bun's own sockets and node:tls accept. */
export interface SecureOptions {
  readonly rejectUnauthorized: boolean;
  readonly ALPNProtocols: Buffer;
  readonly secureOptions: number;
  readonly requestCert?: boolean;
  readonly key?: string;
  readonly cert?: string;
  readonly ca?: string;
}

/**
 * The options of all handshakes. The stack accepts any certificate, because its own errors are unhelpful and it knows
 * nothing of node ids. It proves only that the peer has the certificate's key; each side then calls `verifyIdentity`.
 */
const COMMON: SecureOptions = { rejectUnauthorized: false, ALPNProtocols: PROTOCOLS, secureOptions: VERSIONS };

/**
 * Returns a server's TLS options, which request a client certificate. The chain includes the authority's certificate,
 * because a joining machine knows only its fingerprint.
 */
export function serverOptions({ privateKeyPem, chainPem, authorityPem }: Credentials): SecureOptions {
  return { ...COMMON, key: privateKeyPem, cert: chainPem + authorityPem, ca: authorityPem, requestCert: true };
}

/** Returns a client's TLS options. Without credentials, the client presents no certificate. */
export function clientOptions(credentials: Credentials | undefined): SecureOptions {
  if (credentials === undefined) return COMMON;
  const { privateKeyPem, chainPem, authorityPem } = credentials;
  return { ...COMMON, key: privateKeyPem, cert: chainPem, ca: authorityPem };
}

/** Returns the TLS options of a server whose clients pin its key. It asks them for no certificate. */
export function keyServerOptions(key: string, cert: string): SecureOptions {
  return { ...COMMON, key, cert };
}
