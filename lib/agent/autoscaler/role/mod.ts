/**
 * The role `autoscaler`: the scaling policies as a service, so that a program in any language can read and set them.
 *
 * The agent scales its services whether or not the role runs (`lib/agent/autoscaler`). The role has no state: it asks its node's
 * agent at each call.
 */
export { autoscalerRole } from "./policy_service.ts";
