/**
 * `@khonsu/2pc/testing`: a test suite for implementations of `DecisionLog`, and an in-memory implementation.
 */
export {
  type DecisionLogSuiteOptions,
  decisionLogSuite,
  type SuiteMedium,
  type SuiteRecord,
} from "./decision-log-suite.ts";
export { MemoryDecisionLog, type MemoryMedium } from "./memory-decision-log.ts";
