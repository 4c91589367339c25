import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import type { Schema } from "../../../../lib/schema/mod.ts";
import type { ClientName } from "./driver_interface.ts";
import { list } from "./hex_values.ts";
import { type Script, ScriptedServer } from "./scripted_server.ts";
import type { Services } from "./real_services.ts";
import type { Answer, ClientProcess } from "./client_process.ts";

/** A case: its name, and what it does. It throws when it fails. */
export type Case = readonly [name: string, run: (context: CaseContext) => Promise<unknown>];

/** What a case has: a language's program, the real services, and scripted servers in a home of its own. */
export class CaseContext implements AsyncDisposable {
  readonly #servers = new AsyncDisposableStack();
  #home: string | undefined;

  constructor(readonly program: ClientProcess, readonly services: Services) {}

  /** An empty home. */
  get home(): string {
    return this.#home ??= mkdtempSync(join(this.services.machine.folder, "h"));
  }

  /** Makes a client the program's current one. Without a home it calls the real service. */
  async open(client: ClientName, options: { home?: string; service?: string } = {}): Promise<void> {
    await this.program.do({ do: "open", client, ...options });
  }

  /** Starts a scripted server in the case's home. */
  async serve(schema: Schema, script?: Script): Promise<ScriptedServer> {
    return this.#servers.use(await ScriptedServer.start(this.home, schema, script));
  }

  /** Starts a scripted server, and opens its client. */
  async scripted(client: ClientName, script?: Script): Promise<ScriptedServer> {
    const server = await this.serve(this.services.schemas[client], script);
    await this.open(client, { home: this.home });
    return server;
  }

  /** Calls a method of the current client. */
  call(method: string, ...args: unknown[]): Promise<Answer> {
    return this.program.ask({ do: "call", method, args: list(...args) });
  }

  /** Opens a stream and takes items. `more` are further keys of the command. */
  take(count: number, method: string, args: string, more: Record<string, string | number> = {}): Promise<Answer> {
    const answer = this.program.ask({ do: "stream", method, args, ...more })
      .then((opened) => opened.error ? opened : this.program.ask({ do: "take", count }));
    answer.catch(() => {});
    return answer;
  }

  /** Has the program drop the case's stream and client. */
  async reset(): Promise<void> {
    await this.program.do({ do: "leave" });
    await this.open("suite");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#servers.disposeAsync();
  }
}
