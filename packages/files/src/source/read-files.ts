/**
 * Reads several files as one table. The schemas are compared, and the types of text columns decided, before
 * the first row is returned.
 */

import { type RecordBatch, Schema, TimeUnit } from "@khonsu/core/apache-arrow";
import { ownSchema } from "@khonsu/core/values";
import { FileError } from "../file-error.ts";
import { fitBatch } from "../values/fit-batch.ts";
import { givenColumns } from "../values/omitted-columns.ts";
import { schemaText } from "../values/type-text.ts";
import { commonSchema, type Head, withoutStaleCopies } from "./common-schema.ts";
import { listFiles } from "./list-files.ts";
import { type FilesOptions, type InputFile, type PartitionSource, Sources } from "./open-sources.ts";
import { ConstantColumns, partitionRows } from "./partitions.ts";
import type { Target } from "./table-source.ts";

export type { FilesOptions };

/**
 * The rows of all files, with partition columns from their folder names. If there is a `schema`, they are
 * converted to it.
 *
 * @param paths at least one file, ZIP archive or folder
 * @returns at least one batch, all with the same schema
 * @throws FileError as `readBatches`; `KHONSU_FILE_INVALID` with the file and the column if the files do not
 *   match, before the first batch
 */
export async function* readFiles(
  paths: readonly string[],
  options: FilesOptions = {},
): AsyncGenerator<RecordBatch, void, undefined> {
  yield* readListed(await listFiles(paths, options.onNote), options);
}

/**
 * As `readFiles`, for the result of `listFiles`.
 * @internal
 */
export async function* readListed(
  files: readonly InputFile[],
  given: FilesOptions,
): AsyncGenerator<RecordBatch, void, undefined> {
  // Only the pass that returns the rows reports their locations.
  const { onLocations, ...reading } = given;
  const options = { ...reading, schema: given.schema && ownSchema(given.schema) };
  await using sources = new Sources(options);
  await sources.open(files);
  const { all } = sources;
  const { schema, schemaOf, isPartial } = options;
  if (all.length === 1 && all[0]!.partition.size === 0)
    return yield* all[0]!.batches({ schema, schemaOf, isPartial, onLocations });
  const heads: Head[] = [];
  for (const source of all) heads.push(await source.head());
  const inFolders = folderColumns(all, heads, schema, (note) => sources.note(note, files[0]!.path));
  const names = [...new Set(inFolders.flat())];
  const partitions = all.map(({ partition }) => partition);
  const found = [...names, ...heads.flatMap(({ columns }) => columns.map(({ field }) => field.name))];
  let whole = schema && givenColumns(schema, found);
  if (whole === undefined) {
    const rows =
      names.length === 0 ? undefined : await partitionRows(partitions, names, { dates: options.dates });
    const extended = heads.map((head, i) => {
      const fields = rows?.schema.fields.filter(({ name }) => inFolders[i]!.includes(name)) ?? [];
      return {
        ...head,
        columns: [...head.columns, ...fields.map((field) => ({ field, isInferred: true, isEmpty: false }))],
      };
    });
    whole = withoutStaleCopies(await schemaOfAll(all, extended), heads[0]!);
  }
  const target: Target =
    schema === undefined ? { schemaOf: "key", isPartial: true } : { schemaOf, isPartial };
  const types = { schema: whole.select(names), schemaOf: target.schemaOf, dates: options.dates };
  const values = names.length === 0 ? undefined : await partitionRows(partitions, names, types);
  for (const [i, source] of all.entries()) {
    const added = inFolders[i]!;
    const constants =
      added.length === 0 ? undefined : new ConstantColumns(values!.slice(i, i + 1).select([...added]));
    const own =
      constants === undefined ? whole : new Schema(whole.fields.filter(({ name }) => !added.includes(name)));
    for await (const batch of source.batches({ ...target, schema: own, onLocations })) {
      // Without this check, every file without rows would add an empty batch.
      if (batch.numRows > 0 || i === 0)
        yield fitBatch(constants?.addTo(batch) ?? batch, whole, { name: source.name });
    }
  }
}

/**
 * The partition columns that each file does not contain itself. A given schema may omit one that has the same
 * value for all files.
 */
function folderColumns(
  sources: readonly PartitionSource[],
  heads: readonly Head[],
  schema: Schema | undefined,
  onNote: (note: string) => void,
): readonly (readonly string[])[] {
  const isWanted = (name: string, source: PartitionSource): boolean => {
    if (schema === undefined || schema.fields.some((field) => field.name === name)) return true;
    const column = `column ${JSON.stringify(name)}, which comes from the folder names`;
    if (source.partition.get(name) !== sources[0]!.partition.get(name))
      throw new FileError("KHONSU_FILE_INVALID", `Cannot read ${source.name}: the schema has no ${column}`);
    onNote(`the schema has no ${column}: it was left out`);
    return false;
  };
  return sources.map((source, i) =>
    [...source.partition.keys()].filter(
      (name) => !heads[i]!.columns.some(({ field }) => field.name === name) && isWanted(name, source),
    ),
  );
}

/** Times in nanoseconds end in 2262. If a file with another unit has later ones, all get microseconds. */
async function schemaOfAll(sources: readonly PartitionSource[], heads: readonly Head[]): Promise<Schema> {
  const [fine, coarse] = [
    commonSchema(heads, TimeUnit.NANOSECOND),
    commonSchema(heads, TimeUnit.MICROSECOND),
  ];
  if (schemaText(fine) === schemaText(coarse)) return fine;
  try {
    for (const source of sources)
      for await (const _ of source.batches({ schema: fine, schemaOf: "key", isPartial: true }));
    return fine;
  } catch (error) {
    if (error instanceof FileError && error.code === "KHONSU_FILE_INVALID") return coarse;
    throw error;
  }
}
