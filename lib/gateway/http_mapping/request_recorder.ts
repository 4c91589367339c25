import { OpenSpan, SPAN_ID, TraceSampler } from "../../rpc/recording/mod.ts";

/** Matches the path segments that a trace shows: a short word or file name. Others may be ids, addresses or secrets. */
const PLAIN_SEGMENT = /^(?:(?=.{0,24}$)[a-z]{0,15}(?:[._-][a-z]{1,15})*|v\d)$/;
const PATH_LENGTH_MAX = 100;

/**
 * Starts the dashboard's traces of HTTP requests. Each service is sampled separately, so a busy service does not crowd
 * out the traces of others.
 */
export class RequestRecorder {
  readonly #samplers = new Map<string, TraceSampler>();

  /** `mode` is the value of `TRACES_VARIABLE`. */
  constructor(private readonly mode: string | undefined) {}

  /**
   * Starts a trace span for a call; undefined if the call is not sampled. If `chosenId` is a valid span id, the call is
   * always traced, under that id.
   */
  ofCall(service: string, name: string, isStream: boolean, chosenId: string | null): OpenSpan | undefined {
    const id = chosenId !== null && SPAN_ID.test(chosenId) ? chosenId : undefined;
    if (id === undefined && !this.#samples(service)) return undefined;
    return OpenSpan.begin({ parent: null, kind: "request", service, name, isStream }, id);
  }

  /** The span of a request for a site, if it is sampled. `target` is its path and query. */
  ofSite(service: string, { method, headers }: Request, target: string): OpenSpan | undefined {
    if (!this.#samples(service)) return undefined;
    const segments = target.split("?", 1)[0]!.split("/", PATH_LENGTH_MAX);
    const path = segments.map((segment) => PLAIN_SEGMENT.test(segment) ? segment : "*").join("/");
    const isStream = headers.has("upgrade") || headers.get("accept") === "text/event-stream";
    const name = `${method} ${path.slice(0, PATH_LENGTH_MAX)}`;
    return OpenSpan.begin({ parent: null, kind: "request", service, name, isStream });
  }

  #samples(service: string): boolean {
    const samplers = this.#samplers;
    return (samplers.get(service) ?? samplers.set(service, new TraceSampler(this.mode)).get(service)!).take();
  }
}
