/**
 * What the tests of shared memory share: a machine whose processes call each other over one transport, what the kernel says
 * about their memory, descriptors and CPU time, and peers that mean harm.
 */
export { untilIdle } from "./wait_until_idle.ts";
export { AttackedServer } from "./attacked_server.ts";
export { HostileClient } from "./hostile_handshake_client.ts";
export { HostileServer, type HostileServerSide, type Script } from "./hostile_server.ts";
export { malformedMemfd, Seal } from "./malformed_memfd.ts";
export { descriptorsOf, sharedBytesOf, sharedDescriptorsOf, sharedMappingsOf, sharedNames } from "./process_memory.ts";
export { mainThreadMicrosOf, type ProcessTime, timeOf } from "./process_cpu_time.ts";
export { segmentBytes, SegmentCorrupter, type Victim } from "./segment_corrupter.ts";
export { ShmMachine } from "./shm_machine.ts";
export { MOVING_TRANSPORTS, type Transport, TRANSPORTS } from "./transports.ts";
