import { answerWithin, CellError, SECOND, toCellError } from "../../base/mod.ts";
import { type Context, TaskProgress } from "../model/mod.ts";

const HEARTBEAT_MS = 1 * SECOND;

/** The deploy lock of an application. The agent also releases it when the command's connection closes. */
export interface AppLock extends AsyncDisposable {
  /** Resolves once the agent has renewed the lock. Throws ABORTED if it is lost, such as after the laptop has slept. */
  confirm(): Promise<void>;
}

/** Acquires the application's lock, waiting while another command deploys or rolls back the application. */
export async function lockApp(context: Context, app: string): Promise<AppLock> {
  let due = Promise.withResolvers<boolean>();
  let renewed = Promise.withResolvers<CellError | undefined>();
  const released = Promise.withResolvers<boolean>();
  async function* heartbeats(): AsyncGenerator<boolean, void, void> {
    do {
      due = Promise.withResolvers();
      yield true;
    } while (await answerWithin(Promise.race([released.promise, due.promise]), HEARTBEAT_MS) ?? true);
  }
  async function follow(): Promise<void> {
    using line = new TaskProgress(context);
    for await (const node of context.agent.lockApp(app, heartbeats())) {
      if (node !== null) {
        line.update(`${app}: waiting for another deploy, which runs through ${node}`);
        continue;
      }
      line.clear();
      renewed.resolve(undefined);
      renewed = Promise.withResolvers();
    }
  }
  const ended = follow().catch((error: unknown) => renewed.resolve(toCellError(error)));
  const release = async (): Promise<void> => {
    released.resolve(false);
    await ended;
  };
  const refusal = await renewed.promise;
  if (refusal !== undefined) throw await release().then(() => refusal);
  return {
    async confirm() {
      due.resolve(true);
      const cause = await renewed.promise;
      if (cause === undefined) return;
      throw new CellError("ABORTED", `the lock of ${app} is lost: ${cause.message}. Run the command again`, { cause });
    },
    [Symbol.asyncDispose]: release,
  };
}
