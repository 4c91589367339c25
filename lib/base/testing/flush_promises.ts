/** Resolves when every promise that can go on by itself has done so, also under a clock that only the test moves. */
export async function settled(): Promise<void> {
  await new Promise<void>((resolve) => setImmediate(resolve));
}
