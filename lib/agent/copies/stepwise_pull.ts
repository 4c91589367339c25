import { CellError, nameList } from "../../base/mod.ts";
import { type Frame, readFrames } from "../../data/backup/mod.ts";
import type { ChangeReader } from "../../data/capture/mod.ts";
import type { PullItem, PullStep } from "../../service/agent_api/mod.ts";
import { HOLD_MS_MAX, type OutputHold } from "./output_holds.ts";

/** See `DataTransferApi.pullDataInSteps`. Each step reads one batch, except for "release". */
export async function* pullInSteps(
  reader: ChangeReader,
  steps: AsyncIterable<PullStep>,
  beginHold: () => OutputHold | undefined,
): AsyncGenerator<PullItem, void, void> {
  let hold: OutputHold | undefined;
  const waiting: Frame[] = [];
  try {
    for await (const step of steps) {
      if (step === "hold") hold = beginHold();
      const wasHeld = step === "release" && hold?.release() === true;
      const holdEndMs = step === "hold" ? performance.now() + HOLD_MS_MAX : 0;
      for await (const frame of step === "release" ? waiting.splice(0) : readFrames(reader)) {
        // The frames of a hold wait in memory, so that a slow receiver does not prolong it. Its end bounds them.
        if (performance.now() < holdEndMs) waiting.push(frame);
        else for (const one of [...waiting.splice(0), frame]) yield { kind: "frame", frame: one };
      }
      if (reader.lacking.length > 0) {
        const paths = nameList(reader.lacking.map(({ path }) => path));
        throw new CellError("FAILED_PRECONDITION", `Cell cannot copy ${paths}: ${reader.lacking[0]!.reason}`);
      }
      yield { kind: "done", wasHeld };
    }
  } finally {
    hold?.release();
  }
}
