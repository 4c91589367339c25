/** Loads the advice about refused writes, which only a failure needs. */
export const loadFileAdvice = (): Promise<typeof import("./file_advice.ts")> => import("./file_advice.ts");
