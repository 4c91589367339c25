/** Counts what it is told, for the tests of roles. */

/** Adds to the count of a name, which is forgotten after a while. */
export declare function add(request: { name: string; ttl_secs?: number }): Promise<{ total: number }>;

/** Where the role is played, and with which options. */
export declare function place(): Promise<{ pid: number; instance: string; word: string }>;
