import { MS } from "../../base/mod.ts";

/** The minimum idle timeout. With less, an instance would stop between the calls of a busy caller. */
export const IDLE_MS_MIN = 100 * MS;
