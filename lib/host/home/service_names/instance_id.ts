import { CellError, compareText } from "../../../base/mod.ts";
import { assertServiceName, isServiceName } from "./name_validation.ts";

/** The highest instance number of a service on a node. */
export const INSTANCE_NUMBER_MAX = 9_999;
/** No service has more instances than this on one node: each is a process. */
export const INSTANCES_MAX = 1000;

/** Separates a service's name from the instance number. Names cannot contain it. */
const SEPARATOR = "@";
const NUMBER_PATTERN = /^[1-9][0-9]{0,3}$/;

/** Identifies an instance of a service. The single instance that `cell run` starts has no number. */
export interface InstanceId {
  readonly service: string;
  readonly number: number | undefined;
}

/**
 * Formats an instance id: "hello@2", or "hello" without a number. Throws INVALID_ARGUMENT for an invalid name or
 * number.
 */
export function formatInstanceId({ service, number }: InstanceId): string {
  assertServiceName(service);
  if (number === undefined) return service;
  if (!Number.isInteger(number) || number < 1 || number > INSTANCE_NUMBER_MAX) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `naming an instance of ${service}: expected a whole number from 1 to ${INSTANCE_NUMBER_MAX}, found ${number}`,
    );
  }
  return `${service}${SEPARATOR}${number}`;
}

/** Reads what `formatInstanceId` wrote; undefined for anything else. */
export function parseInstanceId(text: string): InstanceId | undefined {
  const at = text.indexOf(SEPARATOR);
  const service = at === -1 ? text : text.slice(0, at);
  if (!isServiceName(service)) return undefined;
  if (at === -1) return { service, number: undefined };
  const number = text.slice(at + 1);
  return NUMBER_PATTERN.test(number) ? { service, number: Number(number) } : undefined;
}

/** Orders instances by service, then by number. */
export function compareInstances<T extends { service: string; number: number | null | undefined }>(
  one: T,
  other: T,
): number {
  return compareText(one.service, other.service) || (one.number ?? 0) - (other.number ?? 0);
}

/**
 * Instance numbers that no real instance gets. Generated clients find instances by listing `run/`, and the agent
 * redirects them by creating files with these numbers.
 */
export const STAND_IN_NUMBERS = { first: 9_000, count: 100 } as const;

/** Whether an id has one of `STAND_IN_NUMBERS`. */
export function isStandIn({ number = 0 }: InstanceId): boolean {
  return number >= STAND_IN_NUMBERS.first && number < STAND_IN_NUMBERS.first + STAND_IN_NUMBERS.count;
}

/** Whether an instance's name is that of `cell exec` or `before_release`, whose numbers lie above `STAND_IN_NUMBERS`. */
export function isTaskInstance(instance: string): boolean {
  return (parseInstanceId(instance)?.number ?? 0) >= STAND_IN_NUMBERS.first + STAND_IN_NUMBERS.count;
}
