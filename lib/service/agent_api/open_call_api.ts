/** The agent's methods for callers and hosts of the open network: part of `AgentMethods`. */

/** A host for which an author vouches. */
export interface VouchedHost {
  /** "ed25519:" and 64 hexadecimal digits. */
  key: string;
  until: Date;
}

/** The terms under which any host may answer the pure methods of a service. */
export interface SampleTerms {
  /** The name of the lent service on this machine that runs the samples. */
  service: string;
  /** Its package, which a host has to run, too. */
  package: string;
  /** The types of that package, as JSON. */
  schema: string;
  /** `OpenService.addresses` without those of dropped hosts. */
  addresses: string[];
  /** The keys of the hosts whose answer has differed from a sample. */
  dropped: string[];
}

/** An author's service, as the signed history and the DHT describe it. */
export interface OpenService {
  /** `ed25519:KEY/SERVICE` */
  name: string;
  /** The number of the newest open release whose package is here. */
  release: number;
  /** The typed methods of that release, as JSON. */
  schema: string;
  vouched: VouchedHost[];
  /** A random choice of the announced addresses, as HOST:PORT. Anyone can announce. */
  addresses: string[];
  /** Why `vouched` or `addresses` is empty, and what to do about it. */
  problem?: string;
  /** Present if the author has published with `--any-host`, and this machine lends with `--samples`. */
  sampling?: SampleTerms;
}

/** The methods of the service `nucleus` for names of the form AUTHOR/SERVICE. */
export interface OpenCallApi {
  /**
   * Resolves `alice/exchange` or `ed25519:KEY/exchange`. `isUrgent` says that the last answer led to no host, so the agent
   * waits for news. Throws NOT_FOUND without an open release, and PERMISSION_DENIED for an unknown nickname.
   */
  resolveOpen(name: string, isUrgent: boolean): Promise<OpenService>; // @process @idempotent
  /** Records that a host's answer has differed from that of the package `sha256`, unless samples now run another one. */
  dropHost(name: string, sha256: string, key: string, address: string): Promise<void>; // @process @idempotent
  /** Says why nobody finds a deployed service with `allow = ["*@*"]` or `public = true`. Null if no cause is known. */
  offerNews(service: string): Promise<string | null>; // @remote @idempotent
}
