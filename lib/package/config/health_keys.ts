import { SECOND } from "../../base/mod.ts";
import { BOOLEAN, cellKey, duration, wholeNumber } from "../../host/toml/mod.ts";
import { COMMAND } from "./program_value_types.ts";

/** As the only word of `command`, it stands for the image's own `HEALTHCHECK`. */
export const IMAGE_HEALTH_CHECK = "{healthcheck}";

/** The keys of `[cell.health]`. The defaults are Docker's. */
export const HEALTH_KEYS = {
  command: cellKey("cell.health.command", "0.4.0", COMMAND, {
    example: '["pg_isready"]',
    doc: 'A command that exits with 0 while the program is healthy. `["{healthcheck}"]` is the image\'s own check.',
  }),
  intervalMs: cellKey("cell.health.interval", "0.4.0", duration("1s", "1d"), {
    default: 30 * SECOND,
    doc: "The pause between the checks of a program that is ready.",
  }),
  timeoutMs: cellKey("cell.health.timeout", "0.4.0", duration("1s", "1h"), {
    default: 30 * SECOND,
    doc: "How long one check may take.",
  }),
  isAwaited: cellKey("cell.health.wait", "0.4.0", BOOLEAN, {
    default: true,
    doc: "Whether a start waits until the command passes.",
  }),
  retries: cellKey("cell.health.retries", "0.4.0", wholeNumber(1, 1000), {
    default: 3,
    doc: "The number of failed checks in a row after which the instance counts as unavailable.",
  }),
};
