/** `@khonsu/react`: live queries as React hooks. */
export type { LiveState } from "./live-subscription.ts";
export { type UseLiveOptions, useLive } from "./use-live.ts";
