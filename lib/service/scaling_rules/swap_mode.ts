/**
 * When new instances start: "beside" the old ones, or "after" those have exited, which an exclusive resource requires.
 * "auto" means "beside" until a resource conflict occurs.
 */
export type SwapMode = "auto" | "beside" | "after";
