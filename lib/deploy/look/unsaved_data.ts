import { type Context, type DeployFinding, report } from "../model/mod.ts";
import { askLooks, type Looked, type NodeLook } from "./node_looks.ts";

/** Warns of the data that running images have outside of their volumes, before their instances are replaced. */
export async function warnOfUnsavedData(context: Context, looked: readonly Looked[]): Promise<void> {
  if (looked.length === 0) return;
  // A node that does not answer is no reason for a warning here: the change itself reports it.
  const { looks } = await askLooks(context.agent, looked, performance.now());
  for (const { code, service, text } of unsavedDataFindings(looks)) report(context, code, service, text);
}

/** Returns one finding for each service and folder. */
export function unsavedDataFindings(looks: readonly NodeLook[]): DeployFinding[] {
  const all = looks.flatMap(({ service, findings }) => findings.map((finding) => ({ ...finding, service })));
  return [...Map.groupBy(all, ({ service, subject }) => `${service} ${subject}`).values()].map(([first]) => (
    { code: "data-outside-volume", service: first!.service, text: `${first!.service}: ${first!.text}` }
  ));
}
