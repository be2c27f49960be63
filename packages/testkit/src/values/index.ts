/**
 * Seeded generators of Arrow data for tests of stores: every type of apache-arrow, in valid but untidy
 * buffers. Start at `TableGenerator`.
 */
export { buildData, buildSliced, type Model, widthOf } from "./build-data.ts";
export { plain, randomModels, rowsOf } from "./models.ts";
export { Random } from "./random.ts";
export { describeRows, readModels } from "./read-models.ts";
export {
  COLUMN_KINDS,
  type ColumnKind,
  type GeneratedRow,
  TableGenerator,
  type TableGeneratorOptions,
} from "./table-generator.ts";
export { NESTED_TYPES, randomType, SCALAR_TYPES, TYPE_CASES } from "./types.ts";
