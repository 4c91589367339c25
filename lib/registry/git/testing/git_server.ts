import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Keeps the configuration of this machine away from git. */
export const PLAIN_GIT = { GIT_CONFIG_GLOBAL: "/dev/null", GIT_CONFIG_NOSYSTEM: "1" };
const AUTHOR = ["-c", "user.name=test", "-c", "user.email=test@localhost"];

/** Runs git in a folder and returns its output. Throws with its words when it fails. */
export function git(folder: string, ...words: string[]): string {
  const { success, stdout, stderr } = Bun.spawnSync(["git", ...AUTHOR, "-C", folder, ...words], {
    env: { ...process.env, ...PLAIN_GIT },
  });
  if (!success) throw new Error(`git ${words.join(" ")} failed: ${stdout}${stderr}`);
  return stdout.toString().trimEnd();
}

/** Stands between a client and git. It may answer by itself, wait, or change the answer of `serve`. */
export type Interference = (request: Request, serve: () => Promise<Response>) => Response | Promise<Response>;

/** Bare repositories in a temporary folder, served by `git http-backend` on loopback. */
export class GitServer implements AsyncDisposable {
  readonly folder = mkdtempSync(join(tmpdir(), "cell-git-"));
  interfere: Interference = (_, serve) => serve();
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    fetch: (request) => this.interfere(request, () => this.#backend(request)),
  });

  /** Makes an empty repository. Its `HEAD` names a branch that never exists, as on many servers. */
  create(name: string): { path: string; url: string } {
    git(this.folder, "init", "--quiet", "--bare", "--template=", "--initial-branch=master", name);
    return { path: join(this.folder, name), url: `${this.#server.url}${name}` };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.stop(true);
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }

  async #backend(request: Request): Promise<Response> {
    const url = new URL(request.url);
    const body = await request.bytes();
    const child = Bun.spawn(["git", "-c", "receive.fsckObjects", "-c", "receive.autogc=false", "http-backend"], {
      env: {
        ...PLAIN_GIT,
        PATH: process.env["PATH"],
        GIT_PROJECT_ROOT: this.folder,
        GIT_HTTP_EXPORT_ALL: "1",
        GIT_PROTOCOL: request.headers.get("git-protocol") ?? "",
        PATH_INFO: url.pathname,
        QUERY_STRING: url.search.slice(1),
        REQUEST_METHOD: request.method,
        CONTENT_TYPE: request.headers.get("content-type") ?? "",
        CONTENT_LENGTH: String(body.length),
        HTTP_CONTENT_ENCODING: request.headers.get("content-encoding") ?? "",
        REMOTE_USER: "test",
      },
      stdin: body,
      stderr: "ignore",
    });
    const output = Buffer.from(await new Response(child.stdout).arrayBuffer());
    const end = output.indexOf("\r\n\r\n");
    const headers = new Headers(output.toString("latin1", 0, end).split("\r\n").map((line) => line.split(": ", 2)));
    return new Response(output.subarray(end + 4), { status: parseInt(headers.get("status") ?? "200"), headers });
  }
}
