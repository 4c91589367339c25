/**
 * A finding as it travels between processes. Its code may be one of a newer version, so the texts that name a code or a
 * consequence are not unions. `lib/service/findings` has the table of codes.
 */
export interface Finding {
  /** The kind of the finding, such as "disk-full". A released code never changes its meaning. */
  code: string;
  /** The node that has it. A node leaves its own name out. */
  node?: string;
  service?: string;
  /** Tells apart the findings with the same code and service: a handler, a host, a listener or a path. */
  subject?: string;
  /** The nodes whose outage would explain it; "*" stands for any node. */
  causedBy?: string[];
  /** How many copies are missing. */
  missing?: number;
  /** The sentence for people. It may change in any release. */
  text: string;
  /** Why an instance is in its state, with the error from its log. */
  reason?: string;
  /** The severity in the sender's table, for a reader that does not know the code. */
  severity?: string;
  /** The health check that it fails according to the sender's table: "node" or "cluster". */
  fails?: string;
}

/** Reports what is wrong with a node. */
export interface FindingsApi {
  /** Everything that is wrong with this node. `health` and the network's warning in `status` have the same as sentences. */
  findings(): Promise<Finding[]>; // @remote @idempotent
}
