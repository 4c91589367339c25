/** The agent's methods for `cell notify`: part of `AgentMethods`. No answer and no error contains a URL. */

/**
 * A webhook URL to which the cluster's problems are posted, or a heartbeat URL that is called every minute while there
 * are none.
 */
export interface NotifyUrl {
  kind: "messages" | "heartbeat";
  url: string;
}

/** The non-secret description of a notification URL. */
export interface NotifyTarget {
  id: string;
  kind: "messages" | "heartbeat";
  /** The last two labels of its host, or its IP address. */
  domain: string;
  /** Why the last request has failed. */
  error: string | null;
}

/** The cluster's notification URLs, and the node that sends to them. */
export interface NotifyStatus {
  targets: NotifyTarget[];
  /** The name of the node that sends; null without a URL, and until the nodes have chosen one. */
  sender: string | null;
  /** One warning for each node that cannot send notifications. */
  warnings: string[];
}

/** Manages and tests the URLs that are notified of problems. */
export interface NotifyApi {
  notifyStatus(): Promise<NotifyStatus>; // @remote @idempotent
  /** Adds the URLs that are not set yet. Throws INVALID_ARGUMENT, and RESOURCE_EXHAUSTED for more than 8 in all. */
  addNotify(urls: NotifyUrl[]): Promise<NotifyStatus>; // @remote @idempotent
  /** Removes a URL by its id. Throws NOT_FOUND. */
  removeNotify(id: string): Promise<NotifyStatus>; // @remote
  /** Makes one request to each URL from this node, and returns the results. */
  testNotify(): Promise<NotifyTarget[]>; // @remote
}
