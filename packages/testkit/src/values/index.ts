/**
 * Seeded generators of Arrow data for tests of stores: every type of apache-arrow, in valid but untidy
 * buffers. Start at `TableGenerator`.
 */
export {
  type ColumnKind,
  type GeneratedRow,
  TableGenerator,
  type TableGeneratorOptions,
} from "./table-generator.ts";
