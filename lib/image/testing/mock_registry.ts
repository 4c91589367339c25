import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { blobFile } from "./write_layout.ts";

/** Serves an OCI folder on loopback, as the image `reference`. It ignores `Range`. */
export class MockRegistry implements Disposable {
  /** The method and the path of each request. */
  readonly requests: string[] = [];
  /** Answers instead of the registry, unless it returns undefined. */
  intercept: (request: Request, url: URL) => Response | undefined = () => undefined;
  readonly #server = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: (request): Response => this.#answer(request) });
  readonly origin: string = this.#server.url.origin;
  readonly reference: string = `${this.#server.url.host}/team/app`;

  constructor(private readonly folder: string) {}

  [Symbol.dispose](): void {
    void this.#server.stop(true);
  }

  #answer(request: Request): Response {
    const url = new URL(request.url);
    this.requests.push(`${request.method} ${url.pathname}`);
    return this.intercept(request, url) ?? this.#blob(url.pathname.split("/").at(-1)!);
  }

  #blob(name: string): Response {
    const digest = name === "latest"
      ? JSON.parse(readFileSync(join(this.folder, "index.json"), "utf8")).manifests[0].digest
      : name;
    const file = blobFile(this.folder, digest);
    if (!existsSync(file)) return Response.json({ errors: [{ message: "unknown to registry" }] }, { status: 404 });
    return new Response(readFileSync(file), { headers: { "docker-content-digest": digest } });
  }
}
