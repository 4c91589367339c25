import { MS } from "../../base/mod.ts";

/** An instance that would end sooner than this without a call ends between the calls of a busy caller. */
export const IDLE_MS_MIN = 100 * MS;
