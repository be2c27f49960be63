/** Names that releases have exported, and that new code should not use. */
export {
  /** @deprecated Moved to `@khonsu/flight/internal`. */
  type ActionCall,
  /** @deprecated Moved to `@khonsu/flight/internal`. */
  callAction,
} from "./internal.ts";
