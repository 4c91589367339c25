/**
 * How a process ended, where a released format has only the supervisor's sentence: in the status of an instance, and in
 * the stored failure of `before_release`.
 */
export function endingIn(sentence: string): "not-spawned" | "out-of-memory" | "exit-code" | undefined {
  if (sentence.includes("could not be started: ")) return "not-spawned";
  if (sentence.includes("killed by the kernel, since memory was short")) return "out-of-memory";
  return /exited with code [1-9]\d*$/.test(sentence) ? "exit-code" : undefined;
}
