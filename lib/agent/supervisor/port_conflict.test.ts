import { expect, test } from "bun:test";
import { conflictIn } from "./port_conflict.ts";

const TCP = { id: { service: "web", number: 1 }, port: 8080, isUdp: false };
const UDP = { id: { service: "log", number: 1 }, port: 514, isUdp: true };
const PROGRAM = { ...TCP, isOfProgram: true as const };

test.each([
  ["a program with the words of the C library", "12:30:01 Error: Address already in use", PROGRAM, "has port 8080"],
  ["a program that names another port", "bind() to 10.0.0.12:81 failed (Address already in use)", PROGRAM, undefined],
  ["the runtime's own server", "Error: Failed to start server. Is port 8080 in use?", TCP, "web@1 has port 8080"],
  ["a server as Node has it", "listen EADDRINUSE: address already in use 127.0.0.1:8080", TCP, "web@1 has port 8080"],
  ["a UDP port, whose number is not said", "Error: bind EADDRINUSE 0.0.0.0", UDP, "log@1 has port 514"],
  ["another port", "listen EADDRINUSE: address already in use 127.0.0.1:80800", TCP, undefined],
  ["a TCP port without a number", "Error: bind EADDRINUSE 0.0.0.0", TCP, undefined],
])("%s", (_what, complaint, held, owner) => {
  const found = conflictIn([complaint], [held]);
  if (owner === undefined) expect(found).toBeUndefined();
  else expect(found).toEqual({ owner: 1, reason: expect.stringContaining(owner) });
});
