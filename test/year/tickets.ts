/** The Compose project in `tickets`: a Python site with PostgreSQL, and Redis at a public port. All three are images. */
import { type Application, Site } from "./application.ts";
import { PUBLIC_PORT, type YearStage } from "./year_stage.ts";

/** The password of Redis. */
export const SCANS_PASSWORD = "old-redis-password";

/** A write is a row in PostgreSQL. */
export class Tickets extends Site {
  readonly folder = "tickets";
  readonly host = "tickets.example.com";
  readonly service = "tickets-orders";
  readonly sources = { "web/app.py": "#" };

  async write(): Promise<string> {
    const id = crypto.randomUUID();
    await this.send(`/tickets/${id}`, {});
    return id;
  }

  async shows(id: string): Promise<boolean> {
    return (await this.#beginningWith(id)).includes(id);
  }

  storedKeys(): Promise<string[]> {
    return this.#beginningWith("");
  }

  async #beginningWith(prefix: string): Promise<string[]> {
    return (await (await this.send(`/tickets/${prefix}`)).json() as string[][]).flat();
  }
}

/** A write adds to a set in Redis. Each command has a connection of its own, and is never repeated. */
export class Scans implements Application {
  readonly host: string = `tickets.example.com:${PUBLIC_PORT}`;
  readonly service = "tickets-scans";

  constructor(private readonly stage: YearStage) {}

  async write(): Promise<string> {
    const id = crypto.randomUUID();
    await this.#ask(`SADD scans ${id}`);
    return id;
  }

  async shows(id: string): Promise<boolean> {
    return await this.#ask(`SISMEMBER scans ${id}`) === ":1";
  }

  async storedKeys(): Promise<string[]> {
    return (await this.#ask("SMEMBERS scans")).match(/^\w.*/gm) ?? [];
  }

  /** Returns the command's answer, which has to be a number or a list. */
  async #ask(command: string): Promise<string> {
    const answers = await this.stage.sendToPublicPort(`AUTH ${SCANS_PASSWORD}\r\n${command}\r\nQUIT\r\n`);
    const [, answer] = /^\+OK\r\n([:*].*)\r\n\+OK\r\n$/s.exec(answers) ?? [];
    if (answer === undefined) throw new Error(`Redis answered ${JSON.stringify(answers.slice(0, 300))}`);
    return answer;
  }
}
