/** A function has to run this many times as often as usual before the runtime compiles it. */
const THRESHOLD_SCALE = 16;

/**
 * Delays JIT compilation, for a command that ends within milliseconds. The compiled code would come too late, and the
 * compiler's threads cost time.
 */
export function postponeCompiling(): void {
  Bun.unsafe.setJITPolicy(THRESHOLD_SCALE);
}

/** Undoes `postponeCompiling`, for a command that turns out to go on. */
export function compileAsUsual(): void {
  Bun.unsafe.setJITPolicy(1);
}
