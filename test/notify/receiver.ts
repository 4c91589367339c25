/** A webhook for tests, on loopback or at a Unix socket. It refuses paths that end with "gone". */
export class Receiver implements Disposable {
  readonly messages: string[] = [];
  heartbeats = 0;
  readonly #server: Bun.Server<undefined>;

  constructor(unix?: string) {
    const fetch = async (request: Request): Promise<Response> => {
      if (request.url.endsWith("gone")) return new Response(request.url, { status: 404 });
      if (request.method === "GET") this.heartbeats++;
      else this.messages.push((await request.json() as { message: string }).message);
      return new Response("ok");
    };
    this.#server = unix === undefined
      ? Bun.serve({ hostname: "127.0.0.1", port: 0, fetch })
      : Bun.serve({ unix, fetch });
  }

  url(path: string): string {
    return `${this.#server.url}${path}`;
  }

  [Symbol.dispose](): void {
    void this.#server.stop(true);
  }
}
