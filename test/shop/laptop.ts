import { expect } from "bun:test";
import { join } from "node:path";
import { Machine, type Running } from "../harness/mod.ts";

/** A developer's machine, on which commands run in the folder `shop`. */
export class Laptop extends Machine {
  readonly project: string = join(this.folder, "shop");

  /** Every command gets `variables`. */
  constructor(private readonly variables: Record<string, string> = {}) {
    super();
  }

  /** Runs `cell LINE`, which has to succeed. Resolves to all that it has printed. */
  async ok(line: string, stdin = ""): Promise<string> {
    const { exit, stdout, stderr } = await this.cell(line.split(" "), { cwd: this.project, stdin });
    expect(exit, `cell ${line}\n${stdout}${stderr}`).toBe(0);
    return stdout + stderr;
  }

  /** Starts `cell dev`. Resolves when all services are up, with the URL that it has printed for the page. */
  async startDev(): Promise<DevSession> {
    const running: Running = this.start(["dev"], { cwd: this.project });
    const log = (): string => running.stdout + running.stderr;
    await running.until(() => log().includes("Watching for changes"), "the services to start");
    expect(log()).toContain("services up. Watching");
    return {
      url: /http:\/\/\S+\.localhost:\d+\//.exec(log())![0],
      printed: (text) => running.until(() => log().includes(text), text),
      async [Symbol.asyncDispose]() {
        running.signal("SIGINT");
        await running.exited();
      },
    };
  }

  override environment(extra: Record<string, string> = {}): Record<string, string> {
    return super.environment({ ...this.variables, ...extra });
  }
}

/** A running `cell dev`. Disposing of it is Ctrl-C. */
export interface DevSession extends AsyncDisposable {
  readonly url: string;
  /** Waits for a text in its log. */
  printed(text: string): Promise<void>;
}
