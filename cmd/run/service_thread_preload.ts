/** The URL of this module, also inside the binary. A service's threads load it before their own code. */
export const url = import.meta.url;

if (!Bun.isMainThread) {
  const [{ initializeThread }, sdk] = await Promise.all([
    import("../../lib/service/mod.ts"),
    import("../../sdk/mod.ts"),
  ]);
  const dataOwner = initializeThread(sdk, url);
  if (dataOwner !== undefined) await (await import("../../lib/data/gate/mod.ts")).installThreadGate(dataOwner);
}
