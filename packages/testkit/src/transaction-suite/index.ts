// A test suite for stores with transactions over Arrow batches. Embedded and distributed stores must both
// pass it.

export { transactionSuite } from "./transaction-suite.ts";
