/** The gateway of a node: HTTP for browsers and scripts, and the catalogue for existing tools. */

/** Where the gateway listens, each as HOST:PORT. Null for a listener that is off, or whose port is taken. */
export interface Status {
  http: string | null;
  consul: string | null;
  dns: string | null;
  /**
   * Warnings about listeners that could not be opened or that other machines reach without TLS, and about a proxy that
   * forwards requests without a token.
   */
  warnings: string[];
}

/** The listeners of this gateway. */
export declare function status(): Promise<Status>;
