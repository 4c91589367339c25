/**
 * Small building blocks that every module may use. This module imports nothing and does no I/O. Look here before you write a
 * helper.
 *
 *     errors       `CellError` with gRPC's codes, `MalformedError`, `AmbiguousName`, `assert`, `errorCode` of a system call,
 *                  `UsageError` and `OutcomeError`, which decide the exit code of a command,
 *                  `didYouMean` for a misspelt name, `tolerating` for an expected failure, `certainlyNotStarted` for a call
 *     reasons      `withReason` and `hasReason`, to decide without reading a message; `outageOf`; `amended` copies an error
 *     units        `SECOND`, `MIB`
 *     parsing      `parseDurationMs` ("2s"), `parseSizeBytes` ("64MB"), `parsePercentage`, `parseBoolean`, `parsePublicKey`
 *     bytes        `GrowableBuffer`, the buffer of frames; `ByteWriter` and `ByteReader` for records; `SpareBuffer`
 *     text         `decodeText` for users' files; `escapeControl` and `jsonText` for terminals; `compareText`, `hashText`,
 *                  `ipText`; `counted`, `shortened`, `abridged`, `nameList` and `formatSize` for messages
 *     waiting      `holdsWithin`, `pollWithin` and `retryWithin` for a condition; `DeadlineTimer`, `Notifier`,
 *                  `answerWithin`, `Deadline`, `KeyedMutex`, `mapConcurrent`, `backoffMs`, `periodicYield`
 *     paths        `pathTimeoutMs` and `PathTimer` for every timeout between two machines; `isFar`, `RoundTripTable`
 *     stopping     `stopBudget`: the time limits of a drain, a worker, the agent and its node
 *     limits       `TokenBucket`, `KeyedBuckets`, `ConnectionQuota`, `LineQuota`, `setBounded`, `validateOptions`
 *     collections  `MinHeap`, `sum`, `addCount`
 *     names        the patterns of the names of services, stages and nodes; the labels of nodes, and conditions on them;
 *                  `isLocalName`
 *     randomness   `seededRandom`, `shuffle`
 *
 * `testing/` has the helpers that the tests of all modules share. All other files lie side by side, except for one
 * part:
 *
 *     sim/      the deterministic simulator: virtual time, machines and a lossy network
 */
export { Deadline } from "./deadline.ts";
export { hasPathChanged, isFar, isSlowPath, pathTimeoutMs, PathTimer, RTT_MS_MAX } from "./path_timeout.ts";
export { RoundTripTable } from "./round_trip_table.ts";
export { DeadlineTimer } from "./deadline_timer.ts";
export { AmbiguousName } from "./ambiguous_name_error.ts";
export { alignedDelayMs, repeatAligned } from "./aligned_timers.ts";
export { answerWithin } from "./answer_within_timeout.ts";
export { OutcomeError } from "./negative_outcome_error.ts";
export { UsageError } from "./usage_error.ts";
export { holdsWithin, pollWithin, retryWithin } from "./wait_for_condition.ts";
export { nameCell, nameList, nodesText } from "./name_list.ts";
export { maskInstanceNumbers } from "./mask_instance_numbers.ts";
export { onNode, onOption } from "./node_phrases.ts";
export { periodicYield, YIELD_INTERVAL_MS } from "./periodic_yield.ts";
export * from "./stop_budget.ts";
export { SPARED_MS_MAX } from "./spared_time.ts";
export { EventQueue } from "./event_queue.ts";
export { Notifier } from "./notifier.ts";
export { ByteReader } from "./byte_reader.ts";
export { ByteWriter } from "./byte_writer.ts";
export { assertNodesHave, CELL_VERSIONS, type CellVersion, isOlderThan, tooOldFor } from "./cell_versions.ts";
export * from "./node_labels.ts";
export * from "./machine_conditions.ts";
export * from "./pinned_nodes.ts";
export { CONTROLS, escapeControl, withoutColors } from "./control_characters.ts";
export { decodeLossily, decodeSource, decodeText, markedEncoding } from "./decode_text.ts";
export { durationMsOf, parseDurationMs, TIMER_MS_MAX } from "./parse_duration.ts";
export { errorCode, isDiskFull } from "./error_code.ts";
export { amended, hasReason, outageOf, reasonOf, unserved, withReason } from "./error_reason.ts";
export { PYTHON_ENVIRONMENT_MARK } from "./python_environment_mark.ts";
export { type Reason, REASON_KINDS } from "./reason_kinds.ts";
export { assert, CellError, certainlyNotStarted, type Code, CODES, notStartedError, toCellError } from "./errors.ts";
export {
  ANY_HOSTS,
  formatAddress,
  ipText,
  isLoopback,
  isPrivateAddress,
  packIp,
  plainHost,
  PORT_MAX,
} from "./ip_text.ts";
export { jsonText } from "./escaped_json_text.ts";
export { ifWellFormed, MalformedError } from "./malformed_error.ts";
export { MinHeap } from "./min_heap.ts";
export { ANYONE, COMMAND_SERVICE, isInstanceOf, NODE_NAME, SERVICE_NAME, SPECIES_PATTERN } from "./name_rules.ts";
export { closestWord, didYouMean, editDistance } from "./did_you_mean.ts";
export { compareBytes, compareText } from "./compare.ts";
export { parseBoolean } from "./parse_boolean.ts";
export { type Bounds, optionError, validateOptions } from "./validate_options.ts";
export { seededRandom } from "./seeded_random.ts";
export { shuffle } from "./shuffle.ts";
export { formatPublicKey, parsePublicKey, publicKeyIn } from "./public_key_text.ts";
export { addCount } from "./add_count.ts";
export { setBounded } from "./bounded_map_insert.ts";
export { formatExactDuration } from "./format_exact_duration.ts";
export { formatPercentage, parsePercentage } from "./parse_percentage.ts";
export { formatSize, parseSizeBytes } from "./parse_size.ts";
export { SpareBuffer } from "./spare_buffer.ts";
export { sum } from "./sum.ts";
export { hashText, mixBits } from "./text_hash.ts";
export { KeyedBuckets } from "./keyed_buckets.ts";
export { TokenBucket } from "./token_bucket.ts";
export { endingIn } from "./process_ending.ts";
export { withoutQuotedDetails } from "./quoted_details.ts";
export { FAILURE_MARK, failureMark, OUTAGE_HEADER, OUTAGE_TEXT, outageResponse } from "./outage_response.ts";
export { attempting, orElse, orThrow, succeeds, tolerating } from "./tolerate_errors.ts";
export { DAY, GIB, HOUR, KIB, MIB, MINUTE, MS, SECOND } from "./unit_constants.ts";
export { abbreviatedList, abridged, counted, shortened } from "./pluralize_and_truncate.ts";
export { GrowableBuffer } from "./growable_buffer.ts";
export { ConnectionQuota } from "./connection_quota.ts";
export { KeyedMutex } from "./keyed_mutex.ts";
export { mapConcurrent } from "./map_concurrent.ts";
export { backoffMs } from "./backoff.ts";
export { AGENT_KEY_PREFIX, LEASE_MS, LEASE_MS_MIN, type LeaseTiming, leaseTiming } from "./lease_timing.ts";
export { LineQuota } from "./line_quota.ts";
export { isLocalName, isWildcard, wildcardOf } from "./host_names.ts";
export { parseRetryAfterMs } from "./parse_retry_after.ts";
export * from "./stage_names.ts";
export {
  type AppNames,
  fullName,
  type NameScope,
  type NetworkMember,
  PEERS_MAX,
  prefixedName,
  realmOf,
  realmParts,
  shortName,
} from "./app_names.ts";
export * from "./unreachable_nodes.ts";
export * from "./variable_template.ts";
export { isSecretPlaceholder, withSecrets, withSecretWords } from "./secret_placeholder.ts";
export { type ShellQuote, shellText } from "./shell_quoting.ts";
export { hasUsualQuoting, isShellCall, openQuoteOf } from "./shell_script.ts";
export * from "./host_mount.ts";
export { conditionFor, GUARDS, isNodeFeature, lackedFeatureText } from "./node_features.ts";
export * from "./header_list.ts";
export { logFailure } from "./log_failure.ts";
export { withoutRepeats } from "./without_repeats.ts";
export { eventsOf } from "./event_stream.ts";
export { outputLines } from "./output_lines.ts";
