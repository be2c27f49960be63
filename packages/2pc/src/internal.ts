/** `@khonsu/2pc/internal`: what only the packages of Khonsu use. It may change in any release. */
export { paceOptions } from "./options.ts";
export { DEFAULT_RECOVERY_DELAY_TICKS } from "./recovery.ts";
export { compareTransactionIds, formatTransactionId, parseTransactionId } from "./transaction-id.ts";
export { TransactionMap } from "./transaction-map.ts";
