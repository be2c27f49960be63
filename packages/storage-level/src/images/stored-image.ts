/**
 * Writes and reads the image of a table. Its record has only the location of its description, which is a
 * block like any other, and has the locations of the rest (SF-19). So the batch that publishes an image is
 * small, however large the table is.
 */
import { isKhonsuError } from "@khonsu/core";
import type { Schema } from "@khonsu/core/apache-arrow";
import {
  type ImageBlock,
  type IndexDescription,
  IndexImage,
  imageOfRows,
  type RowStore,
  type RowsDescription,
  rowsOfImage,
  type Table,
} from "@khonsu/core/internal";
import { Buffer } from "../buffer.ts";
import { decodeJson, encodeJson } from "../record.ts";
import type { BlockReader } from "./block-reader.ts";
import { BlockWrite } from "./block-write.ts";
import { flatLocations, type Location, type Packer, parseLocations } from "./pack.ts";
import { type RowSize, rowSizeOf } from "./row-size.ts";

export interface ImageRecord {
  /** The last commit whose changes the image has. */
  readonly timestamp: number;
  /** The number of the schema record. */
  readonly schema: number;
  readonly description: Location;
}

interface Description extends RowsDescription {
  /** `Table.sizeBound`, if it was known. It spares the first write after opening a pass over all rows. */
  readonly sizeBound: number | undefined;
  /** `flatLocations` of the blocks of the rows. */
  readonly blocks: readonly number[];
  readonly indexes: readonly (IndexDescription & { readonly blocks: readonly number[] })[];
}

/** The checksum of the record, and four zero bytes. */
const HEADER_BYTES = 8;

/** The record without its checksum. */
export function encodeImage({ description, ...rest }: ImageRecord): Uint8Array {
  const fields = { ...rest, description: flatLocations([description]) };
  return Buffer.concat([new Uint8Array(HEADER_BYTES), encodeJson(fields)]);
}

/** @param value has a valid checksum */
export function decodeImage(value: Uint8Array): ImageRecord {
  type Fields = Omit<ImageRecord, "description"> & { description: number[] };
  const { description, ...rest } = decodeJson<Fields>(value.subarray(HEADER_BYTES));
  return { ...rest, description: parseLocations(description)[0]! };
}

/** A table as of one commit. */
export interface TableState {
  readonly rows: RowStore;
  /** The table that has these rows. Undefined if it has changed since, so that its indexes do not apply. */
  readonly table: Table | undefined;
}

/** An image that was taken in one step, and is written in many. */
export class ImageWrite {
  readonly schema: Schema;
  readonly hasIndexes: boolean;
  /** These two are defined once `saving` has ended. */
  description: Location | undefined = undefined;
  rowSize: RowSize | undefined = undefined;
  readonly blocks: BlockWrite;
  readonly #numRows: number;
  readonly #rows: Omit<Description, "blocks" | "indexes">;
  readonly #indexes: readonly IndexDescription[];
  /** The number of blocks of the rows, and then that of each index. */
  readonly #counts: readonly number[];

  /**
   * @param pagesMax the image has no indexes if more of their pages would have to be written
   * @param reusableAmong gives the `reusable` of `BlockWrite`
   */
  constructor(
    { rows, table }: TableState,
    pagesMax: number,
    reusableAmong: (blocks: readonly ImageBlock[]) => (Location | undefined)[],
  ) {
    const image = imageOfRows(rows);
    const indexes = table === undefined ? [] : IndexImage.of(table);
    const pages = indexes.map((index) => index.blocks());
    const all = image.blocks.concat(...pages);
    const reusable = reusableAmong(all);
    const unsaved = reusable.slice(image.blocks.length).filter((location) => location === undefined);
    this.schema = rows.schema;
    this.hasIndexes = table !== undefined && unsaved.length <= pagesMax;
    this.blocks = this.hasIndexes
      ? new BlockWrite(all, reusable)
      : new BlockWrite(image.blocks, reusableAmong(image.blocks));
    this.#numRows = rows.numRows;
    this.#rows = { ...image.description, sizeBound: table?.sizeBound };
    this.#indexes = this.hasIndexes ? indexes.map(({ description }) => description) : [];
    this.#counts = [image.blocks, ...pages].map(({ length }) => length);
  }

  /** As `BlockWrite.saving`. The description is the last block. */
  *saving(packer: Packer): Generator<number, void> {
    yield* this.blocks.saving(packer);
    const locations = this.blocks.locations.slice();
    const [rows, ...pages] = this.#counts.map((count) => locations.splice(0, count));
    const description: Description = {
      ...this.#rows,
      blocks: flatLocations(rows!),
      indexes: this.#indexes.map((index, i) => ({ ...index, blocks: flatLocations(pages[i]!) })),
    };
    this.rowSize = rowSizeOf(rows!, this.schema.fields.length, this.#numRows);
    this.description = packer.add([encodeJson(description)]);
    yield this.description.size;
  }
}

/** A table as its image has it. */
export interface LoadedImage {
  readonly table: Table;
  /** The blocks that the table has taken. Each is its own version. */
  readonly blocks: readonly Location[];
  readonly rowSize: RowSize;
}

export interface ImageSource {
  readonly record: ImageRecord;
  readonly schema: Schema;
  readonly reader: BlockReader;
  /** If not, the indexes are built from the rows. */
  readonly takesIndexes: boolean;
  /** Makes a table of the rows, with its present definition. */
  readonly tableOf: (rows: RowStore) => Table;
}

/** @throws KhonsuError `KHONSU_STORAGE_CORRUPT` if its rows are damaged */
export async function readImage(source: ImageSource): Promise<LoadedImage> {
  const { record, schema, reader } = source;
  const [text] = await reader.read([record.description]);
  const description = decodeJson<Description>(text!.bytes);
  const rows = parseLocations(description.blocks);
  const table = source.tableOf(rowsOfImage(schema, description, await reader.read(rows)));
  table.sizeBound = description.sizeBound;
  const lists = [rows];
  for (const index of source.takesIndexes ? description.indexes : []) {
    const pages = parseLocations(index.blocks);
    if (await readIndex(IndexImage.allocate(table, index), pages, reader)) lists.push(pages);
  }
  return { table, blocks: lists.flat(), rowSize: rowSizeOf(rows, schema.fields.length, table.numRows) };
}

/** Returns false if the index has to be built from the rows (RW-25). */
async function readIndex(
  image: IndexImage | undefined,
  locations: readonly Location[],
  reader: BlockReader,
): Promise<boolean> {
  if (image === undefined) return false;
  const pages = image.pages();
  try {
    await reader.fill(locations, (page) => pages[page]!);
  } catch (error) {
    if (!isKhonsuError(error, "KHONSU_STORAGE_CORRUPT")) throw error;
    image.discard();
    return false;
  }
  image.blocks(locations.values());
  return true;
}
