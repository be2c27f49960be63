/** `@khonsu/react`: hooks for the live queries of a store, and for the functions of an app. */
export type { LiveState } from "./live-subscription.ts";
export { type UseLiveOptions, useLive } from "./use-live.ts";
export {
  type MutationOutcome,
  type MutationState,
  type OptimisticUpdates,
  type UseMutationOptions,
  useMutation,
} from "./use-mutation.ts";
export { type ArgumentList, type PagesState, usePages, useQuery } from "./use-query.ts";
