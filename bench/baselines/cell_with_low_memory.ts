/** `cell` as on a board with 512 MiB, where roles are played inside the agent. */
export {};

process.constrainedMemory = () => 512 * 2 ** 20;
await import("../../main.ts");
