// Gives the numbers of a workload the form of generated rows, and checks every row that is read back.

import type { RecordBatch } from "@khonsu/core/apache-arrow";
import type { Observed } from "../../../history/index.ts";
import { type GeneratedRow, TableGenerator } from "../../../values/index.ts";
import type { StepValues } from "../../core/execute.ts";
import { SimulationFailure } from "../../failure.ts";
import type { TestCluster } from "../test-cluster.ts";

/** Small enough that a transaction of the workload fits into a message. */
const BLOB_BYTES_MAX = 500;
const REGISTER_ROWS_MAX = 2;

export class RealValues implements StepValues {
  readonly #cluster: TestCluster;
  readonly #generator: TableGenerator;

  constructor(cluster: TestCluster, seed: number) {
    this.#cluster = cluster;
    this.#generator = new TableGenerator(seed, { blobBytesMax: BLOB_BYTES_MAX });
  }

  rows(value: number, isList: boolean): RecordBatch {
    const count = isList ? 1 : 1 + (Math.abs(value) % REGISTER_ROWS_MAX);
    return this.#generator.batch(
      Array.from({ length: count }, (_, row) => ({ id: value + row, stamp: value })),
    );
  }

  observed(batch: RecordBatch | undefined, isList: boolean): Observed {
    if (batch === undefined) return null;
    const values = checkedRows(this.#cluster, this.#generator, batch).map(({ stamp }) => stamp);
    return isList ? values : (values[0] ?? null);
  }
}

/** The ids and stamps of the rows. The run fails if another column has changed, even if the body is rerun. */
export function checkedRows(
  cluster: TestCluster,
  generator: TableGenerator,
  batch: RecordBatch,
): GeneratedRow[] {
  return cluster.observe(() => {
    try {
      return generator.check(batch);
    } catch (cause) {
      throw new SimulationFailure("safety", "row-bits", String(cause), { cause });
    }
  });
}
