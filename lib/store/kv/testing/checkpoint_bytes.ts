import { CheckpointLoader, type KeyValueStore } from "../mod.ts";

/** A store's checkpoint in one piece. */
export function checkpointBytes(store: KeyValueStore): Uint8Array {
  return Buffer.concat([...store.checkpoint()]);
}

/** Makes a store from a checkpoint, in pieces of `pieceBytes`. */
export function loadStore(checkpoint: Uint8Array, pieceBytes = checkpoint.length): KeyValueStore {
  const loader = new CheckpointLoader();
  for (let at = 0; at < checkpoint.length; at += pieceBytes) loader.add(checkpoint.subarray(at, at + pieceBytes));
  return loader.finish();
}
