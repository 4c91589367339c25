import { IS_SOAK } from "../../../lib/base/testing/mod.ts";

/** Fixed, except in a soak. It is printed with a failure, and CELL_SEED=n repeats it. */
export const SEED = Number(process.env["CELL_SEED"] ?? (IS_SOAK ? Date.now() % 2 ** 31 : 1));
