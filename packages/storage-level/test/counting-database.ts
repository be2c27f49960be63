/** Counts what a storage writes. */
import type { BatchOperation, LevelDatabase } from "../src/index.ts";
import { memoryDatabase } from "./media.ts";

/** A database that counts the bytes of each batch written to it. */
export function countingDatabase(): LevelDatabase & { readonly written: number[] } {
  const database = memoryDatabase();
  const written: number[] = [];
  const sizeOf = (operation: BatchOperation) =>
    operation.key.byteLength + (operation.type === "put" ? operation.value.byteLength : 0);
  return {
    ...database,
    written,
    batch: async (operations, options) => {
      written.push(operations.reduce((sum, operation) => sum + sizeOf(operation), 0));
      await database.batch(operations, options);
    },
  };
}
