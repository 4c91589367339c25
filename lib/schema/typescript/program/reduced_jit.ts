/**
 * How many times longer a function must run before the JIT compiles it. Most of the compiler runs once, and compiling it
 * costs more than it saves. A large reading still gets its hot functions compiled.
 */
const JIT_THRESHOLD_FACTOR = 30;

/**
 * Runs `work`, which uses the TypeScript compiler, with a raised JIT threshold. Afterwards it restores the threshold,
 * for any service in the same process.
 */
export async function withReducedJit<Result>(work: () => Promise<Result>): Promise<Result> {
  Bun.unsafe.setJITPolicy(JIT_THRESHOLD_FACTOR);
  try {
    return await work();
  } finally {
    Bun.unsafe.setJITPolicy(1);
  }
}
