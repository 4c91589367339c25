/** The agent's methods about the certificates of a public node: part of `AgentMethods`. */

/** A host and its certificate. */
export interface Domain {
  host: string;
  /** The services that publish the host. Empty for a certificate that only the user has named, and for a wildcard that hosts only share. */
  services: string[];
  /**
   * The certificate's source. "own" is the user's; "plain" is a name that no authority certifies, which is served
   * without TLS.
   */
  certificate: "acme" | "own" | "none" | "plain";
  expiresAt: Date | null;
  /** When the host's certificate will next be ordered from the ACME authority. */
  renewsAt: Date | null;
  /** Why the certificate is missing or is not renewed, in a sentence. */
  error: string | null;
}

/** The settings of a public gateway that its agent needs. A port is null while its listener is not open. */
export interface PublicGateway {
  httpPort: number | null;
  httpsPort: number | null;
  acmeUrl: string;
  acmeEmail: string | null;
  /** The absolute path of the ACME authority's root certificate. */
  acmeCa: string | null;
  /** Absent until the gateway has heard of the ports of `[cell.ports]`. */
  tcpPorts?: TcpPortState[];
}

/** A port of `[cell.ports]` at one gateway. */
export interface TcpPortState {
  port: number;
  service: string;
  /** The reason why the port is closed; null if it is open. */
  problem: string | null;
}

/** A node whose gateway is public. */
export interface PublicNodeStatus {
  node: string;
  gateway: PublicGateway;
  /** Whether the gateway has loaded the certificates of `domains`. */
  isLoaded: boolean;
  domains: Domain[];
  /** The hosts whose orders are due or under way, and have not failed. */
  ordering: string[];
  /** Problems that concern all hosts. */
  warnings: string[];
}

/** A certificate with its intermediates, and its private key, in PEM. */
export interface CertificatePem {
  chain: string;
  key: string;
}

/** Everything that a public gateway serves on behalf of its agent. */
export interface CertificateSet {
  version: string;
  certificates: { host: string; chain: string; key: string }[];
  /** The key authorizations of open HTTP-01 challenges. Each begins with its token and a dot. */
  challenges: string[];
  /** The TXT values of open DNS-01 challenges. Absent until the agent has asked the other public nodes for theirs. */
  dnsChallenges?: string[];
}

/** The agent's methods about certificates. A node counts as public while a public gateway follows its agent. */
export interface DomainsApi {
  /** Returns this node's hosts and certificates; null if it is not public. */
  publicNode(): Promise<PublicNodeStatus | null>; // @remote @idempotent
  /** Sets the user's own certificate of a host; null removes it. */
  setCertificate(host: string, pem: CertificatePem | null): Promise<void>; // @remote @idempotent
  /**
   * Orders a new certificate for `host` now, unless an order has failed in the last `recentMs`. Throws
   * RESOURCE_EXHAUSTED at a rate limit of the certificate authority.
   */
  renewCertificate(host: string, recentMs?: number): Promise<void>; // @remote
}
