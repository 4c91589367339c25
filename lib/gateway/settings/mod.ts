/**
 * Reads and checks a gateway's settings. The agent runs the same checks to find out whether the next start would fail,
 * so every refusal of a setting belongs here, and this part loads nothing else of the gateway.
 */
export { gatewaySettings, TABLE_VARIABLE } from "./gateway_settings.ts";
export { type ListenerName, wantedListeners } from "./listen_addresses.ts";
export { withStricterTokens } from "./stricter_tokens.ts";
