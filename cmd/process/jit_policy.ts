/** The factor by which `postponeCompiling` raises the number of runs after which the JIT compiles a function. */
const THRESHOLD_SCALE = 16;

/**
 * Delays JIT compilation, for a command that ends within milliseconds. The compiled code would come too late, and the
 * compiler's threads cost time.
 */
export function postponeCompiling(): void {
  Bun.unsafe.setJITPolicy(THRESHOLD_SCALE);
}

/** Undoes `postponeCompiling`, for a command that turns out to run for longer. */
export function compileAsUsual(): void {
  Bun.unsafe.setJITPolicy(1);
}
