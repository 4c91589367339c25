import type { HttpClient } from "isomorphic-git";
import { CellError } from "../../base/mod.ts";
import { asBody, type GitService, type GitTransport } from "./git_transport.ts";
import { hostMessage } from "./host_message.ts";
import { FLUSH, pktLine, PktLineReader } from "./pkt_lines.ts";

/** An HTTP client for isomorphic-git that forwards to a `GitTransport`, and advertises only one ref. */
export interface RefClient {
  readonly ref: string;
  /** The commit of the ref; undefined when the server has no such ref. */
  readonly commit: string | undefined;
  readonly http: HttpClient;
  /** A placeholder URL for isomorphic-git. No request is ever sent to it. */
  readonly url: string;
}

const NO_COMMIT = "0".repeat(40);

/**
 * Asks a server for its refs. isomorphic-git is shown only the first of `wanted` that exists: it is slow on long lists, and
 * fails without a `HEAD`, which a new repository lacks.
 */
export async function refClient(
  transport: GitTransport,
  service: GitService,
  wanted: readonly string[],
): Promise<RefClient> {
  const { commits, capabilities } = await listRefs(transport, service);
  const ref = wanted.find((name) => commits.has(name)) ?? wanted[0]!;
  const commit = commits.get(ref);
  const refs = commit === undefined
    ? pktLine(`${NO_COMMIT} capabilities^{}\0${capabilities}\n`)
    : pktLine(`${commit} ${ref}\0${capabilities} symref=HEAD:${ref}\n`);
  const list = Buffer.from(pktLine(`# service=${service}\n`) + FLUSH + refs + FLUSH);
  const request: HttpClient["request"] = async ({ url, body }) => ({
    url,
    statusCode: 200,
    statusMessage: "OK",
    headers: { "content-type": `application/x-${service}-${body === undefined ? "advertisement" : "result"}` },
    body: asBody(
      body === undefined ? list : await transport.exchange(service, Buffer.concat(await Array.fromAsync(body))),
    ),
  });
  return { ref, commit, http: { request }, url: "http://transport.invalid" };
}

/** The refs of a server, with the commit of each. */
export interface RefList {
  readonly commits: ReadonlyMap<string, string>;
  readonly capabilities: string;
}

/** Asks a server for its refs. Throws DATA_LOSS for a damaged list, and PERMISSION_DENIED for a refusal. */
export async function listRefs(transport: GitTransport, service: GitService): Promise<RefList> {
  const commits = new Map<string, string>();
  let capabilities: string[] = [];
  let last: string | undefined = "";
  for (const line of new PktLineReader().lines(await transport.advertise(service))) {
    last = line?.toString("latin1");
    if (last?.startsWith("ERR ")) throw new CellError("PERMISSION_DENIED", hostMessage(line!.toString("utf8", 4)));
    const [entry = "", offered] = last?.trimEnd().split("\0") ?? [];
    if (offered !== undefined) capabilities = offered.split(" ").filter((name) => !name.startsWith("symref="));
    if (entry.startsWith(" refs/", NO_COMMIT.length)) {
      commits.set(entry.slice(NO_COMMIT.length + 1), entry.slice(0, NO_COMMIT.length));
    }
  }
  if (last !== undefined || commits.values().some((commit) => !/^[0-9a-f]{40}$/.test(commit))) {
    throw new CellError("DATA_LOSS", "its list of refs is damaged or cut off");
  }
  if (capabilities.includes("object-format=sha256")) {
    throw new CellError(
      "FAILED_PRECONDITION",
      "it names its objects by SHA-256. Use a repository with SHA-1, git's default",
    );
  }
  return { commits, capabilities: capabilities.join(" ") };
}
