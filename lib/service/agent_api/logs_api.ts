/** The search in a node's logs. `cluster_api.ts` has the methods that list and follow them. */
import type { RequestLogLine } from "./cluster_api.ts";

/** Selects lines from a node's logs. A line has to meet every condition, and its colours are no part of its text. */
export interface LogSearch {
  /** Names from `logNames`. An unknown name has no lines. */
  logs: string[];
  /**
   * How many of the newest lines to return. The other lines of the oldest one's millisecond come too, so a search for
   * older lines can end one millisecond before it.
   */
  limit: number;
  /** The number of one instance. @default all instances */
  instance?: number;
  /** Omits earlier lines. */
  since?: Date;
  /** Omits later lines. */
  until?: Date;
  /** A line has this exact text. */
  grep?: string;
  /** A line has each of these words in any case, in its text, instance or stream. It lacks a word that follows a "-". */
  words?: string[];
  /** A line belongs to the HTTP request with this id, or has the id in its text. */
  request?: string;
  /** A line is an entry of an access log, and its request took at least this long. */
  slowerMs?: number;
}

/** Where a node's kept log begins. */
export interface LogBeginning {
  /** A name from `logNames`. */
  log: string;
  time: Date;
  /** Whether older lines were removed. No line after `time` was, of any instance. */
  isCut: boolean;
}

/** What a search knows when it has ended. */
export interface LogSearchEnd {
  /** Whether it has stopped at a limit, so that older lines may match. */
  hasMore: boolean;
  beginnings: LogBeginning[];
}

/** A part of a search's answer, with the oldest line first. */
export interface LogPage {
  lines: RequestLogLine[];
  /** Only the last page has it. */
  end?: LogSearchEnd;
}

/** The methods of the service `nucleus` that search its node's logs. */
export interface LogsApi {
  /** The sorted names of the logs, such as "web" for all its instances, "web.access" and "nucleus". */
  logNames(): Promise<string[]>; // @remote @idempotent
  /**
   * Streams the newest lines that match. An empty page comes each second until they are found. Throws
   * RESOURCE_EXHAUSTED if too many searches run on the node.
   */
  searchLogs(search: LogSearch): AsyncGenerator<LogPage, void, void>; // @remote
}
