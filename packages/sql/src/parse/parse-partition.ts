/** Parses the clause that partitions a table, in CREATE TABLE and ALTER TABLE. */
import type { Partition } from "./definition.ts";
import { parseColumnList } from "./parse-elements.ts";
import type { TokenReader } from "./token-reader.ts";

export const ALL_AT_ONCE = "PARTITION BY HASH (columns) PARTITIONS n creates all partitions.";

/** @returns undefined if the clause is not next */
export function parsePartition(reader: TokenReader): Partition | undefined {
  if (!reader.take("partition by")) return undefined;
  if (reader.sees("range", "list", "key", "linear"))
    throw reader.refused(
      `PARTITION BY ${reader.peek()!.text.toUpperCase()}`,
      "Use PARTITION BY HASH (columns).",
    );
  if (!reader.sees("hash", "copy")) throw reader.expected("HASH or COPY");
  const by = reader.take("hash") ? parseColumnList(reader, "Partitioning by an expression") : [];
  if (by.length === 0) reader.expect("copy");
  const count = reader.take("partitions") ? Number(reader.integer()) : undefined;
  if (reader.sees("(", "subpartition"))
    throw reader.refused("A definition of single partitions", ALL_AT_ONCE);
  return { kind: "partition", by, count };
}
