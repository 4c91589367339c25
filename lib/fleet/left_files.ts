/**
 * Remembers the names under which confined code may have left files, after its last release is gone. A mark holds for
 * one life of the name (see `lifeOf`), so it lapses when an admin removes the next service of that name.
 */
import { CellError, MINUTE } from "../base/mod.ts";
import type { ExtensionType } from "./core/mod.ts";
import type { FleetView } from "./fleet_view.ts";

const LEFT_FILES: ExtensionType = { name: "confined-files", since: "0.5.0", version: 1, signers: "managers" };
/** The number of marks that a node keeps, so that people cannot use up the slots that grants need. */
export const LEFT_FILES_MAX = 200;
/** A mark is written before its change, and the nodes report the files later still. */
const SETTLING_MS = 10 * MINUTE;

/** Whether the next first release of a name may find files that confined code has written. */
export function hasLeftFiles(view: FleetView, service: string): boolean {
  return marksOf(view).some((mark) => mark.service === service && mark.life >= view.apps().lifeOf(service));
}

/** Marks a name before its first confined release, or before a removal. Throws RESOURCE_EXHAUSTED. */
export function markLeftFiles(
  view: FleetView,
  service: string,
  before: "release" | "removal",
  nowMs: number = Date.now(),
): void {
  const life = before === "removal" ? (view.codeOf(service)?.generation ?? 0) + 1 : view.apps().lifeOf(service);
  const others = marksOf(view).filter((mark) => mark.writer === view.self.id && mark.service !== service);
  if (others.length >= LEFT_FILES_MAX) {
    const spare = others.find((mark) => nowMs - mark.atMs > SETTLING_MS && !isNeeded(view, mark));
    if (spare === undefined) {
      const why = `${LEFT_FILES_MAX} confined services are new, or were removed and have left files`;
      throw new CellError("RESOURCE_EXHAUSTED", `changing ${service}: ${why}. Delete such files, or try again later`);
    }
    view.extensions.write(LEFT_FILES, spare.service, new Uint8Array());
  }
  view.extensions.write(LEFT_FILES, service, Buffer.from(`${life} ${nowMs}`));
}

interface Mark {
  readonly service: string;
  readonly writer: string;
  readonly life: number;
  readonly atMs: number;
}

function marksOf(view: FleetView): Mark[] {
  return view.extensions.read(LEFT_FILES).map(({ writer, body }) => {
    const [life = 0, atMs = 0] = new TextDecoder().decode(body.payload).split(" ").map(Number);
    return { service: body.key, writer, life, atMs };
  });
}

/** A release that cannot be undone any more has the mark in its package. */
function isNeeded(view: FleetView, { service, life }: Mark): boolean {
  const plan = view.plan(service);
  const isProved = plan?.releases[0] !== undefined && !view.report(plan).service.isRollingOut;
  return life >= view.apps().lifeOf(service) && !isProved && view.isHeldAnywhere(service);
}
