/** `@khonsu/testkit/internal`: what only the packages of Khonsu use. It may change in any release. */

export { checkBankTotal } from "./checkers/invariants/bank.ts";
export { type Executed, execute as executeOnStore, executeStep } from "./simulator/core/execute.ts";
export { append, commit, put, remove } from "./storage-suite/commits.ts";
export { FaultyStorage, type StorageFault } from "./storage-suite/faulty-storage.ts";
export { assertContents, loadAll, prefixLength } from "./storage-suite/model.ts";
export { randomGroups } from "./storage-suite/random-commits.ts";
export { describeSchema, rowsOf } from "./storage-suite/rows.ts";
export { coded, everyType, labelled, numbered } from "./storage-suite/sample-batches.ts";
export { buildData, buildSliced, type Model } from "./values/build-data.ts";
export { randomModels } from "./values/models.ts";
export { Random } from "./values/random.ts";
export { describeRows } from "./values/read-models.ts";
export { randomType, SCALAR_TYPES, TYPE_CASES } from "./values/types.ts";
export { Zipf } from "./workloads/zipf.ts";
