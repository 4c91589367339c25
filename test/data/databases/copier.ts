import { join } from "node:path";
import type { Mistake } from "../../../lib/data/capture/testing/mistakes.ts";

/** The argument of `copier_process.ts`. The owner and the follower are folders that stand for machines. */
export interface CopierJob {
  readonly owner: string;
  readonly follower: string;
  readonly epoch: number;
  readonly mistake: Mistake | undefined;
}

/** Asks for a sync, or for a new follower. The answer is the number. */
export interface CopierRequest {
  readonly number: number;
  readonly joining: string | undefined;
}

let bundle: Promise<Bun.BuildOutput> | undefined;

/** Writes the copier's program to a file. As a bundle it starts in a tenth of the time. */
export async function writeCopier(path: string): Promise<void> {
  bundle ??= Bun.build({ entrypoints: [join(import.meta.dir, "copier_process.ts")], target: "bun" });
  await Bun.write(path, (await bundle).outputs[0]!);
}

/** The process that copies a folder. */
export class Copier implements AsyncDisposable {
  /** Resolves when the owner has taken over, and the follower has caught up. */
  readonly ready: Promise<void>;
  readonly #process: Bun.Subprocess;
  readonly #ended: Promise<never>;
  readonly #answers: (() => void)[] = [];

  /** `program` is from `writeCopier`. `onFailure` is called if the process ends by itself. */
  constructor(program: string, job: CopierJob, onFailure: (error: Error) => void) {
    const child = this.#process = Bun.spawn([process.execPath, program, JSON.stringify(job)], {
      stderr: "pipe",
      ipc: (number: number) => this.#answers[number]!(),
    });
    this.#ended = child.exited.then(async () => {
      const error = new Error(`the copier has ended: ${await child.stderr.text()}`);
      if (child.signalCode !== "SIGKILL") onFailure(error);
      throw error;
    });
    this.ready = this.#nextAnswer();
  }

  /** Resolves when the follower has all earlier writes. With `joining`, that machine replaces the follower. */
  async sync(joining?: string): Promise<void> {
    await this.ready;
    this.#process.send({ number: this.#answers.length, joining } satisfies CopierRequest);
    await this.#nextAnswer();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#process.exited;
  }

  #nextAnswer(): Promise<void> {
    return Promise.race([this.#ended, new Promise<void>((resolve) => this.#answers.push(resolve))]);
  }
}
