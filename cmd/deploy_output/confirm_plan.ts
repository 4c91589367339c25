import { nameList } from "../../lib/base/mod.ts";
import type { Plan } from "../../lib/deploy/mod.ts";
import { ruleOf } from "../../lib/service/findings/mod.ts";
import { confirm } from "../terminal/confirm.ts";

/**
 * Asks once whether a deploy may go on, if its plan has findings whose rule `asks`. The plan has printed them.
 * Throws unless the answer is yes. `isConfirmed` is `--yes`.
 */
export async function confirmPlan({ findings }: Pick<Plan, "findings">, isConfirmed: true | undefined): Promise<void> {
  const questions = findings.filter((finding) => ruleOf(finding).asks);
  if (questions.length === 0 || isConfirmed) return;
  const services = [...new Set(questions.flatMap(({ service }) => service ?? []))];
  await confirm(`This deploy opens or discards something of ${nameList(services)}, as the warnings above say.`, false);
}
