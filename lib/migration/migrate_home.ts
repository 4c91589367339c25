import { toCellError } from "../base/mod.ts";
import { addDelayedEvents } from "./delayed_events.ts";
import { addMemberPorts } from "./member_ports.ts";
import { migrateLinkRecord, servicesWithLinkRecord } from "./single_link_record.ts";
import { migrateState } from "./state_format_1.ts";

/**
 * Gives today's form to the files in `root`: a home that no agent has open, or an unpacked backup. Throws like
 * `StateStore.open`. The services can run without the other files, so `warn` gets those failures.
 */
export async function migrateHome(root: string, warn: (line: string) => void): Promise<void> {
  const attempt = async (what: string, migrate: () => void | Promise<void>): Promise<void> => {
    try {
      await migrate();
    } catch (error) {
      warn(`migrating ${what} in ${root}: ${toCellError(error).message}. The agent's next start tries again`);
    }
  };
  migrateState(root, warn);
  await attempt("the events", () => addDelayedEvents(root));
  await attempt("the members", () => addMemberPorts(root));
  for (const service of servicesWithLinkRecord(root)) {
    await attempt(`the links of ${service}`, () => migrateLinkRecord(root, service));
  }
}
