import { CellError } from "../../base/mod.ts";

/** The user name to send with a token. GitHub and GitLab accept any. */
const TOKEN_USER = "x-access-token";
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/;

/** A value for the header `Authorization`, and its source for messages. */
export interface GitCredentials {
  readonly authorization: string;
  readonly source: string;
  /** The forms of the password to redact from messages. */
  readonly secrets: readonly string[];
}

/**
 * The credentials for a repository: `CELL_GIT_TOKEN` (`TOKEN` or `USER:TOKEN`), else the answer of `git credential fill`.
 * `user` is that of the address, or empty. Throws UNAUTHENTICATED when there are none, and when they would
 * cross a network in plain text.
 */
export async function gitCredentials(url: URL, user: string, signal: AbortSignal): Promise<GitCredentials> {
  if (url.protocol !== "https:" && !LOOPBACK.test(url.hostname)) {
    throw new CellError("UNAUTHENTICATED", "it asks for a token, and http would show that to the network. Use https");
  }
  const token = process.env["CELL_GIT_TOKEN"]?.trim();
  if (token) return basic(token.includes(":") ? token : `${user || TOKEN_USER}:${token}`, "CELL_GIT_TOKEN");
  const stored = await credentialFill(url, user, signal);
  if (stored !== undefined) return basic(stored, "the password from git credential fill");
  throw new CellError(
    "UNAUTHENTICATED",
    "it asks for a token, or does not exist. Set CELL_GIT_TOKEN, or store a token with git's credential helper",
  );
}

function basic(pair: string, source: string): GitCredentials {
  const encoded = Buffer.from(pair).toString("base64");
  const user = pair.slice(0, pair.indexOf(":"));
  const password = pair.slice(pair.indexOf(":") + 1);
  // GitHub also takes the token as the user.
  const secret = password === "" || password === "x-oauth-basic" ? user : password;
  return { authorization: `Basic ${encoded}`, source, secrets: [encoded, secret, encodeURIComponent(secret)] };
}

/**
 * Asks git's credential helpers for `USER:PASSWORD`. Returns undefined without git, or if no helper knows the
 * repository.
 */
async function credentialFill(url: URL, user: string, signal: AbortSignal): Promise<string | undefined> {
  const git = Bun.which("git", { PATH: process.env["PATH"] ?? "" });
  if (git === null) return undefined;
  const child = Bun.spawn([git, "credential", "fill"], {
    // Never prompt, since several mirrors are queried at once, and an agent has no terminal.
    env: { ...process.env, GIT_TERMINAL_PROMPT: "0" },
    stdin: Buffer.from(`url=${url.href}\n${user === "" ? "" : `username=${user}\n`}\n`),
    stderr: "ignore",
    signal,
  });
  const answer = await child.stdout.text();
  const password = /^password=(.*)$/m.exec(answer)?.[1];
  return password === undefined ? undefined : `${/^username=(.*)$/m.exec(answer)?.[1] ?? TOKEN_USER}:${password}`;
}
