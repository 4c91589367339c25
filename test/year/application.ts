import { rmSync } from "node:fs";
import { join } from "node:path";
import type { YearStage } from "./year_stage.ts";

/** How a visitor on the internet writes to an application and reads from it. */
export interface Application {
  readonly host: string;
  /** The service that has its data. */
  readonly service: string;
  /** Stores something new, and returns its key. Throws if the application does not confirm the write. */
  write(): Promise<string>;
  /** Whether the application shows the newest write. Throws if it does not answer. */
  shows(key: string): Promise<boolean>;
  /** Loads the front end, if there is one. Throws if a file is missing. */
  loadPage?(): Promise<void>;
  /** The keys of all writes that its data holds. */
  storedKeys(): Promise<string[]>;
}

/** An application behind HTTPS, which a developer deploys from a folder on the laptop. */
export abstract class Site implements Application {
  abstract readonly host: string;
  abstract readonly service: string;
  abstract readonly folder: string;
  /** The files that a developer edits, with the sign that begins a comment there. */
  abstract readonly sources: Readonly<Record<string, string>>;
  protected readonly headers: Record<string, string> = {};

  constructor(private readonly stage: YearStage) {}

  abstract write(): Promise<string>;
  abstract shows(key: string): Promise<boolean>;
  abstract storedKeys(): Promise<string[]>;

  /** Pulls the service's data to the laptop, and reads one of its files. */
  protected async readPulled<T>(file: string, read: (path: string) => T): Promise<T> {
    const folder = join(this.stage.laptop.folder, "pulled");
    rmSync(folder, { recursive: true, force: true });
    await this.stage.cell(`data pull ${this.service} ${folder}`);
    return read(join(folder, file));
  }

  /** Sends a GET, or a POST if there is a body. Throws for an error status other than `allowed`. */
  protected async send(path: string, body?: object, allowed?: number): Promise<Response> {
    const isJson = body !== undefined && !(body instanceof URLSearchParams);
    const response = await this.stage.request(`https://${this.host}${path}`, {
      method: body === undefined ? "GET" : "POST",
      body: isJson ? JSON.stringify(body) : body ?? null,
      headers: { ...this.headers, accept: "application/json", ...isJson && { "content-type": "application/json" } },
    });
    const text = await response.text();
    if (response.ok || response.status === allowed) return new Response(text || null, response);
    throw new Error(`${response.status} ${text.trim().slice(0, 300)}`);
  }
}
